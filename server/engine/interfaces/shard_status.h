// What the engine reads about shards for each command. server/shards/ keeps it up to date, by the
// log that this node has applied. Belongs to the loop.
#pragma once

#include <bitset>
#include <cstdint>
#include <string_view>

#include "storage/keyspace/hash_slot.h"

namespace kvorum::server {

inline constexpr std::string_view kShardCannotMerge = "a shard cannot have divergence merge";

struct ShardStatus {
  // A key is hidden if its slot is arriving or has left. Clients neither see it nor hear of it, and
  // it does not expire: its owner may still extend its time.
  [[nodiscard]] bool hides(int database, std::string_view key) const {
    return visible != nullptr && database == 0 && !(*visible)[storage::hash_slot(key)];
  }

  bool has_map = false;
  bool checks_slots = false;  // it is one of several shards, or serves no keys until it is a shard
  bool alone_or_stopped = false;  // also if it has only shard-secret so far
  bool paused = false;            // the leader is about to release slots, so no key may change
  bool awaits_slots = false;      // commands for arriving slots wait for the sender's decision
  bool spreads_move = false;      // redirections wait until the other shards know of a release
  // The leader has yet to log its unconfirmed messages, so it must not hand over or stop.
  bool delays_leaving = false;
  // The log says that this leader has published its last message, and a failover would believe it.
  bool holds_publishers = false;
  // A part of a search has to run or to be sent before this turn of the loop ends.
  bool has_parts_to_serve = false;
  const std::bitset<storage::kHashSlots>* visible = nullptr;  // null: no key is hidden
  uint64_t changes = 0;                                       // rises with each change of the map
};

}  // namespace kvorum::server
