// Effects that turn one value of a key into another. Belongs to the loop, as entries do.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/shared_change.h"

namespace kvorum::storage {

// Type, contents and expiry are equal; null is a missing key. Encodings and stamps do not count.
// Takes no time for large values. REQUIRES: both belong to keyspaces with this seed.
[[nodiscard]] bool same_value(const Entry* a, const Entry* b, uint64_t hash_seed);

// The key that the effects name.
struct EffectTarget {
  uint8_t database = 0;
  std::string_view key;
};

// Calls `apply` with effects that make `to` of `from`; either may be null. The two are expected to
// be one value with different selections or orders of `changes` applied: so the work for a large
// collection follows the size of the changes, not of the value. The result is verified before the
// first call, and `from` is not used after it.
//
// False, without a call: no short way was found, and `to` is too long to be written at once.
[[nodiscard]] bool diff_values(const Entry* from, const Entry* to,
                               std::span<const SharedChange> changes, EffectTarget target,
                               uint64_t hash_seed, absl::FunctionRef<void(const Effect&)> apply);

}  // namespace kvorum::storage
