// What a change of a shared key does to a value. Every region has to get the same result, so this
// uses constant limits and no options. docs/internals/region-protocol.md, Changes. Pure, any
// thread.
#pragma once

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/shared_change.h"

namespace kvorum::storage {

// False if the effect is not what the kind needs, or brings a stream or fields that expire. Call it
// for all that comes from outside. REQUIRES: decode_effect() has given the effect.
[[nodiscard]] bool is_valid(const SharedChange& change);

// The value of a kEvictIfSame: a hash of type, contents and expiry that is equal in all regions.
inline constexpr size_t kFingerprintBytes = 8;
[[nodiscard]] std::string fingerprint(const Entry& entry);

// Calls `apply` with the effects that the change has on `entry` (null: no key), in order; with none
// if it changes nothing, except that a set, a new expiry, an append or an added integer always has
// one, for its event. They name the change's database and key. Where the change's own effect can be
// applied as it is, that very object is passed. `entry` is not used after the first call.
//
// `time_ms`: the time of day of the change's record. A key that is due by then counts as missing,
// and is deleted first; but expiries and evictions ignore the time. A seen expiry that is due
// by then counts as none.
//
// False: one server would refuse it (wrong type, no number, overflow, too large). It then does
// nothing. REQUIRES: is_valid(change).
bool resolve(const SharedChange& change, ExpiryMs time_ms, const Entry* entry, uint64_t hash_seed,
             absl::FunctionRef<void(const Effect&)> apply);

}  // namespace kvorum::storage
