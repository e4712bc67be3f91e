#include "server/engine/replies/publications.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "base/text.h"
#include "server/engine/interfaces/shard_status.h"
#include "server/engine/options/keyspace_events.h"
#include "server/engine/replies/pubsub.h"
#include "storage/keyspace/effect.h"
#include "storage/log/record_output.h"

namespace kvorum::server {

bool Publications::is_unseen(int database, std::string_view key) const {
  return database >= storage::kSystemDatabase ||
         (shards_ != nullptr && shards_->hides(database, key));
}

void Publications::notify(char event_class, std::string_view event, std::string_view key,
                          int database) {
  if (!keyspace_event_wanted(wanted_events_, event_class)) return;
  if (is_unseen(database, key)) return;
  if (wanted_events_ & kKeyspaceChannel) {
    pending_.push_back({Subscription::kChannel, base::concat("__keyspace@", database, "__:", key),
                        std::string(event)});
  }
  if (wanted_events_ & kKeyeventChannel) {
    pending_.push_back({Subscription::kChannel, base::concat("__keyevent@", database, "__:", event),
                        std::string(key)});
  }
}

bool Publications::wants_fields() const { return field_events_wanted(wanted_events_); }

void Publications::notify_fields(std::string_view event, std::string_view key, int database,
                                 const std::vector<std::string_view>& fields) {
  if (is_unseen(database, key)) return;
  base::LongLoop loop;
  if (!fields.empty()) last_fields_ = std::vector<std::string>();  // frees a long one
  for (const std::string_view field : fields) {
    last_fields_.emplace_back(field);
    loop.step_over(field.size());
  }
  if (last_fields_.empty()) return;
  std::string list;  // "1:a,2:bc"
  for (const std::string& field : last_fields_) {
    list += base::concat(list.empty() ? "" : ",", field.size(), ":", field);
    loop.step_over(field.size());
  }
  const auto send = [&](std::string_view prefix, std::string_view name, std::string message) {
    pending_.push_back(
        {Subscription::kChannel, base::concat(prefix, database, "__:", name), std::move(message)});
  };
  if (wanted_events_ & kSubkeyspaceChannel) {
    send("__subkeyspace@", key, base::concat(event, "|", list));
  }
  if (wanted_events_ & kSubkeyeventChannel) {
    send("__subkeyevent@", event, base::concat(key.size(), ":", key, "|", list));
  }
  // A line end separates key and field there, so a key with one has no such channel.
  if ((wanted_events_ & kSubkeyspaceItemChannel) && key.find('\n') == std::string_view::npos) {
    send("__subkeyspaceitem@", base::concat(key, "\n"), std::string(event));
    pending_.back().suffixes = last_fields_;
  }
  if (wanted_events_ & kSubkeyspaceEventChannel) {
    send("__subkeyspaceevent@", base::concat(event, "|", key), std::move(list));
  }
}

bool Publications::any_message() const {
  return std::any_of(pending_.begin(), pending_.end(),
                     [](const Publication& each) { return each.everywhere; });
}

std::string Publications::record_messages(bool counts_omitted) {
  constexpr size_t kMaxBytes = size_t{1} << 20;
  std::string bytes;
  uint32_t number = 0, omitted = 0;
  for (Publication& each : pending_) {
    if (!each.everywhere) continue;
    if (omitted == 0 && bytes.size() + each.channel.size() + each.message.size() <= kMaxBytes) {
      storage::append_message({PubSub::fanned_out_name(each.kind, each.channel), each.message},
                              bytes);
    } else if (counts_omitted) {
      ++omitted;
    } else {
      break;
    }
    // An omitted message has a number too, by which a node knows that the last one has come.
    each.number = ++number;
  }
  if (omitted != 0)
    storage::append_message({storage::RecordedMessage::kOmitted, std::to_string(omitted)}, bytes);
  return bytes;
}

void Publications::publish(storage::Position record, Session* publisher) {
  base::LongLoop loop;
  for (const Publication& each : std::exchange(pending_, {})) {
    if (each.everywhere) {
      CHECK(publisher != nullptr);
      pubsub_.publish(*publisher, each.kind, each.channel, each.message, record, each.number);
    } else if (each.suffixes.empty()) {
      pubsub_.send_here(each.channel, each.message, record);
    }
    for (const std::string& suffix : each.suffixes) {
      pubsub_.send_here(each.channel + suffix, each.message, record);
      loop.step_over(each.channel.size() + suffix.size());
    }
  }
}

}  // namespace kvorum::server
