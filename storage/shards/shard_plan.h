// The rules of SHARD CREATE and SHARD ADD: which map the listed clusters get, and whether a cluster
// may take it. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "storage/shards/shard_map.h"

namespace kvorum::storage {

struct ListedCluster {
  std::string address;  // as the command has it
  SlotSet slots = {};   // after SLOTS; empty: not given
  // What its leader has said.
  Shard shard = {};
  std::optional<ShardMap> map = {};
  bool drops_keys = false;  // DROPKEYS: it may delete those of slots_to_drop()
};

// The map for SHARD CREATE. If a listed cluster is linked already, an earlier command is being
// repeated: the result is then that cluster's map, if the list agrees with it. ShardMap::self has
// no meaning in the result. REQUIRES: 1 to kMaxShards clusters.
[[nodiscard]] absl::StatusOr<ShardMap> plan_deployment(std::span<const ListedCluster> listed,
                                                       const RandomId& new_deployment);

// Why the cluster `id` must not replace its map (null: it has none) by `offered`; empty: it may.
// `occupied`: the slots in which it has keys.
[[nodiscard]] std::string obstacle_to_taking(const ShardMap& offered, const ShardId& id,
                                             const ShardMap* own, const SlotSet& occupied);

// The slots whose keys it would delete by taking the map, although no move has taken them
// elsewhere. REQUIRES: there is no obstacle.
[[nodiscard]] SlotSet slots_to_drop(const ShardMap& offered, const ShardId& id, const ShardMap* own,
                                    const SlotSet& occupied);

}  // namespace kvorum::storage
