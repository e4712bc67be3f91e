// The deployment as this node knows it, for SHARD LIST, INFO, the metrics and the status page.
// Plain values. The views point to static strings.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/shards/slot_set.h"

namespace kvorum::storage {
enum class MoveState : uint8_t;
}

namespace kvorum::server {

class Node;

// An unfinished move, or one that failed in the last hour and whose slots are still at the sender.
struct MoveOverview {
  std::string to;  // the address of the receiver's leader
  storage::SlotSet slots;
  std::string_view state;
  int64_t percent = 0;
  int64_t seconds_left = -1;  // not known
  int64_t failures = 0;
  std::string error = {};
};

struct ShardOverview {
  std::string id, leader;
  int64_t voters = 0;
  storage::SlotSet slots = {};
  std::string_view link = {};  // self, up, down; unknown at a follower
  std::string error = {};
  // Without a link: -1, and none.
  int64_t voters_up = -1, keys = -1, memory_bytes = -1;
  std::vector<MoveOverview> moves = {};
  bool drained = false;
  std::string differs = {};  // see ShardLeader::differences_of
};

struct DeploymentOverview {
  std::string_view state;  // of this shard, as are the numbers
  uint64_t hidden_keys = 0;
  size_t unfinished_moves = 0;
  size_t slots_in_transit = 0;                // released by it, or ready to be its own
  std::optional<uint64_t> copied_bytes = {};  // confirmed, of the copy that it sends
  size_t self = 0;                            // index in `shards`
  std::vector<ShardOverview> shards = {};     // without those that are gone
};

[[nodiscard]] std::string_view move_state_word(storage::MoveState state);
// REQUIRES: this cluster has a map.
[[nodiscard]] DeploymentOverview deployment_overview(Node& node);

// How many other shards have other settings; 0 unless this node leads one.
[[nodiscard]] size_t count_differing_shards(Node& node);

}  // namespace kvorum::server
