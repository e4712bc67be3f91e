// Computes the effects of a change on a shared key. Every region must get the same result, so
// limits are constants, not options. docs/internals/region-protocol.md, Changes. Pure, any thread.
#pragma once

#include <cstdint>
#include <string>

#include "absl/functional/function_ref.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/shared_change.h"

namespace kvorum::storage {

// False if the effect does not fit the change's kind, or contains a stream or expiring fields. Call
// it for every received change. REQUIRES: the effect comes from decode_effect().
[[nodiscard]] bool is_valid(const SharedChange& change);

// The value of a kEvictIfSame: a hash of type, contents and expiry that is equal in all regions.
inline constexpr size_t kFingerprintBytes = 8;
[[nodiscard]] std::string fingerprint(const Entry& entry);

// Calls `apply` with the effects that the change has on `entry` (null: no key), in order; with none
// if it changes nothing, except that a set, a new expiry, an append or an added integer always has
// one, for its event. They name the change's database and key. Where the change's own effect can be
// applied as it is, that very object is passed. `entry` is not used after the first call.
//
// `time_ms`: the time of day of the change's record. A key that has expired by then counts as
// missing, and is deleted first; a `seen_expiry_ms` that has passed counts as none. Changes that
// only free an expired or evicted key (frees_key()) ignore the time.
//
// Returns false, without effects, if a single server would refuse the change (wrong type, not a
// number, overflow, too large). REQUIRES: is_valid(change).
bool resolve(const SharedChange& change, ExpiryMs time_ms, const Entry* entry, uint64_t hash_seed,
             absl::FunctionRef<void(const Effect&)> apply);

}  // namespace kvorum::storage
