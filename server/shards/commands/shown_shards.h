// The deployment as the CLUSTER commands show it. A cluster without a map appears as one shard
// that owns all slots. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/engine/command/command.h"
#include "server/engine/options/cluster_options.h"
#include "storage/shards/slot_set.h"

namespace kvorum::server {

struct ShownNode {
  std::string name;
  HostAndPort address;
  bool master = false, myself = false, reachable = false;
  storage::Lsn offset{0};  // 0: not known here
};

struct ShownShard {
  std::string name;
  uint64_t epoch = 0;
  storage::SlotSet slots;
  std::vector<ShownNode> nodes = {};  // the master comes first
  bool gone = false;                  // see ShardMap::is_gone
};

// False if it has replied with an error.
bool emulates_redis_cluster(CommandContext& context);
// Rises with each election at the shard that has this term, and with each move. A cluster scan of
// GLIDE begins a node again when that changes.
[[nodiscard]] uint64_t epoch_for_clients(Node& node, storage::Term term);
// In the order of the map. Empty if it has replied with an error.
[[nodiscard]] std::vector<ShownShard> shown_shards(CommandContext& context);

}  // namespace kvorum::server
