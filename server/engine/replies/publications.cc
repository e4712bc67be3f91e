#include "server/engine/replies/publications.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/options/keyspace_events.h"
#include "storage/keyspace/effect.h"
#include "storage/log/record_output.h"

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

bool Publications::any_message() const {
  return std::any_of(pending_.begin(), pending_.end(),
                     [](const Publication& each) { return each.everywhere; });
}

std::string Publications::record_messages() {
  constexpr size_t kMaxBytes = size_t{1} << 20;
  std::string bytes;
  uint32_t number = 0;
  for (Publication& each : pending_) {
    if (!each.everywhere) continue;
    if (bytes.size() + each.channel.size() + each.message.size() > kMaxBytes) break;
    storage::append_message({PubSub::fanned_out_name(each.kind, each.channel), each.message},
                            bytes);
    each.number = ++number;
  }
  return bytes;
}

void Publications::publish(storage::Position record, Session* publisher) {
  for (const Publication& each : std::exchange(pending_, {})) {
    if (each.everywhere) {
      CHECK(publisher != nullptr);
      pubsub_.publish(*publisher, each.kind, each.channel, each.message, record, each.number);
    } else {
      pubsub_.send_here(each.channel, each.message, record);
    }
  }
}

}  // namespace kvorum::server
