// Looking at a key without using it, as EXISTS, TYPE, TTL and OBJECT do.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "server/engine/command/command.h"
#include "server/engine/node.h"

namespace kvorum::server {

enum class MissEvent : uint8_t { kPublish, kNone };

// Like KeyAccess::lookup for reading, but the access time stays as it is: a hit or miss is counted
// and, unless told otherwise, a miss is an event.
inline const storage::Entry* observe(CommandContext& context, std::string_view key,
                                     MissEvent miss_event = MissEvent::kPublish) {
  const storage::Entry* entry = context.keys.lookup(key, Lookup::kPeek);
  Statistics& statistics = context.node.statistics();
  ++(entry == nullptr ? statistics.keyspace_misses : statistics.keyspace_hits);
  if (entry == nullptr && miss_event == MissEvent::kPublish) {
    context.keys.notify('m', "keymiss", key, context.session.database);
  }
  return entry;
}

// The time from which TTL and its like count. A node's clock may be a little behind that of the
// leader which set the expiry, and the answer must not exceed what was set.
[[nodiscard]] inline int64_t start_of_time_to_live(const CommandContext& context) {
  Node& node = context.node;
  const int64_t now_ms = node.clock().now_ms();
  if (node.cluster_status().members <= 1) return now_ms;
  return std::clamp(static_cast<int64_t>(node.log().time_ms()), now_ms,
                    now_ms + node.options().values().max_clock_drift_ms);
}

}  // namespace kvorum::server
