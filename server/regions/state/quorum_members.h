// Which regions make up a quorum while regions join and are removed
// (docs/internals/region-protocol.md, Quorums). Pure.
#pragma once

#include <cstddef>

#include "storage/regions/region_state.h"

namespace kvorum::server {

// True if `region` has joined and is not removed, so that its answers count towards quorums.
[[nodiscard]] bool counts_for_quorums(const storage::RegionTable& table,
                                      const storage::RegionProgress& progress,
                                      storage::RegionId region);

// The number of regions that "majority" and "all" refer to: includes this one, but no joiner. A
// removed region is included while the regions unaware of its removal could form a majority that
// does not overlap a majority of the new membership.
[[nodiscard]] size_t quorum_members(const storage::RegionTable& table,
                                    const storage::RegionProgress& progress);

// True if `region`, which may be this one, is known to count `joiner` as a member.
[[nodiscard]] bool has_seen_join(const storage::RegionTable& table,
                                 const storage::RegionProgress& progress, storage::RegionId region,
                                 storage::RegionId joiner);

}  // namespace kvorum::server
