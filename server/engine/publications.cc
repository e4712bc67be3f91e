#include "server/engine/publications.h"

#include <utility>

#include "base/text.h"
#include "server/engine/keyspace_events.h"
#include "storage/keyspace/effect.h"

namespace kvorum::server {

void Publications::notify(char event_class, std::string_view event, std::string_view key,
                          int database) {
  if (!keyspace_event_wanted(wanted_events_, event_class)) return;
  if (database == storage::kSystemDatabase) return;
  if (wanted_events_ & kKeyspaceChannel) {
    pending_.push_back({Subscription::kChannel, base::concat("__keyspace@", database, "__:", key),
                        std::string(event)});
  }
  if (wanted_events_ & kKeyeventChannel) {
    pending_.push_back({Subscription::kChannel, base::concat("__keyevent@", database, "__:", event),
                        std::string(key)});
  }
}

void Publications::publish(storage::Position record) {
  for (const Publication& each : std::exchange(pending_, {})) {
    if (each.everywhere) {
      pubsub_.publish(each.kind, each.channel, each.message, record);
    } else {
      pubsub_.send_here(each.channel, each.message, record);
    }
  }
}

}  // namespace kvorum::server
