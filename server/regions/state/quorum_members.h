// Which regions make up a quorum while regions join and are removed
// (docs/internals/region-protocol.md, Quorums). Pure.
#pragma once

#include <cstddef>

#include "storage/regions/region_state.h"

namespace kvorum::server {

// Its answers and confirmations count: it has joined, and is not removed.
[[nodiscard]] bool counts_for_quorums(const storage::RegionTable& table,
                                      const storage::RegionProgress& progress,
                                      storage::RegionId region);

// The number of regions that "majority" and "all" refer to, this one included. A joiner is none of
// them yet. A removed region is one of them for as long as those that have not heard of the removal
// could form a majority that has no region in common with one of the others.
[[nodiscard]] size_t quorum_members(const storage::RegionTable& table,
                                    const storage::RegionProgress& progress);

// A record of `region` tells that it counts `joiner`. Also true if `region` is this one.
[[nodiscard]] bool has_seen_join(const storage::RegionTable& table,
                                 const storage::RegionProgress& progress, storage::RegionId region,
                                 storage::RegionId joiner);

}  // namespace kvorum::server
