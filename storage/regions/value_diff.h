// Effects that turn one value of a key into another. Belongs to the loop, as entries do.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/shared_change.h"

namespace kvorum::storage {

// True if type, contents and expiry are equal; null is a missing key. Ignores encodings and stamps.
// Large values are compared by stored hash. REQUIRES: both belong to keyspaces with this seed.
[[nodiscard]] bool same_value(const Entry* a, const Entry* b, uint64_t hash_seed);

// The key that the effects name.
struct EffectTarget {
  int database = 0;
  std::string_view key;
};

// Calls `apply` with effects that turn `from` into `to`; either may be null. Both should derive
// from one value by different subsets or orders of `changes`: the work for a large collection then
// depends on the size of the changes, not of the value. The result is verified before the first
// call, and `from` is not used after it.
//
// Returns false, without calling `apply`, if no short diff was found and `to` is over 1 MiB.
[[nodiscard]] bool diff_values(const Entry* from, const Entry* to,
                               std::span<const SharedChange> changes, EffectTarget target,
                               uint64_t hash_seed, absl::FunctionRef<void(const Effect&)> apply);

}  // namespace kvorum::storage
