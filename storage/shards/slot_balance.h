// The moves of SHARD REBALANCE and SHARD DRAIN. Pure.
#pragma once

#include <cstddef>
#include <span>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/shards/shard_map.h"

namespace kvorum::storage {

struct PlannedMove {
  size_t sender = 0, receiver = 0;  // indexes in the list of maps
  SlotSet slots = {};
};

// `maps` has each shard's own. Without `drained` shards, all that were not drained earlier get
// equally many slots. Otherwise only drained and removed shards give slots away.
//
// Unfinished moves count as done. So a second call plans only what is missing of the first plan.
[[nodiscard]] absl::StatusOr<std::vector<PlannedMove>> plan_balance(
    std::span<const ShardMap> maps, std::span<const ShardId> drained);

}  // namespace kvorum::storage
