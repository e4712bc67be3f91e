// Whether records tell the other nodes every keyspace event (engine/keys/effect_events.h). This
// does not depend on notify-keyspace-events, which may differ between nodes. Belongs to the loop.
#pragma once

#include "server/engine/command/command.h"
#include "server/engine/node.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/session/transactions.h"
#include "storage/values/collection_event.h"

namespace kvorum::server {

[[nodiscard]] inline bool logs_all_events(const CommandContext& context) {
  return context.node.cluster_status().members > 1 || context.keys.regions().active;
}

// Whether a write that has an event and changes nothing logs an empty change. As in Redis, it is a
// change for WATCH and for client-side caches too.
[[nodiscard]] inline bool logs_empty_changes(const CommandContext& context) {
  Node& node = context.node;
  return logs_all_events(context) || node.transactions().any_watch() || node.tracking().anyone();
}

// The event to store in a string's effect: `event`, or kNone if no reader of the log needs it.
[[nodiscard]] inline storage::CollectionEvent logged_string_event(const CommandContext& context,
                                                                  storage::CollectionEvent event) {
  // A Redis replica needs this event: its PFCOUNT caches the cardinality in the value.
  const bool for_replicas = event == storage::CollectionEvent::kHyperLogLogAdd;
  return for_replicas || logs_all_events(context) ? event : storage::CollectionEvent::kNone;
}

}  // namespace kvorum::server
