// Applies an effect that no client of this region has asked for, and publishes its keyspace events
// as a follower would. Belongs to the loop.
#pragma once

#include "server/engine/keys/effect_events.h"
#include "server/engine/node.h"

namespace kvorum::server {

inline void show_effect(Node& node, const storage::Effect& effect) {
  Publications& events = node.publications();
  if (events.wants_events()) notify_effect(events, node.keyspace(), effect, node.clock().now_ms());
  if (node.keys().changes().apply_here(effect)) {
    events.notify('g', "del", effect.key, effect.database);
  }
}

// Seals the open record, if there is one. Its events are delivered when it is committed.
inline void seal_shown_effects(Node& node) {
  if (node.log().record_open()) node.publications().publish(node.log().seal());
}

}  // namespace kvorum::server
