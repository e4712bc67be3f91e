// Collects what a command publishes. It is sent when the command, or its transaction, has ended,
// and waits for the same record as the reply. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "server/engine/session/subscription.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class PubSub;
class Session;
struct ShardStatus;

class Publications {
 public:
  explicit Publications(PubSub& pubsub) : pubsub_(pubsub) {}

  // The value of notify-keyspace-events (keyspace_events.h).
  void set_wanted_events(uint32_t flags) { wanted_events_ = flags; }
  void skip_hidden_keys(const ShardStatus& shards) { shards_ = &shards; }
  [[nodiscard]] bool wants_events() const { return wanted_events_ != 0; }
  // Keyspace notification, for this node's subscribers only: the other nodes make their own, as
  // their options say. `event_class` is Redis' letter ('g', '$', 'x' …).
  void notify(char event_class, std::string_view event, std::string_view key, int database);
  // Whether notify_fields() has a channel to go to.
  [[nodiscard]] bool wants_fields() const;
  // The notifications that name the fields of a hash. Without `fields` they are those of the call
  // before. REQUIRES: wants_fields().
  void notify_fields(std::string_view event, std::string_view key, int database,
                     const std::vector<std::string_view>& fields);
  // PUBLISH, SPUBLISH: for the subscribers of all nodes.
  void add(Subscription kind, std::string channel, std::string_view message) {
    pending_.push_back({kind, std::move(channel), std::string(message), /*everywhere=*/true});
  }

  bool any() const { return !pending_.empty(); }
  // What it takes to move them when there are more, or to pass them on.
  size_t bytes_to_grow() const { return 2 * pending_.size() * sizeof(Publication); }
  // Like any(), but keyspace notifications do not count.
  bool any_message() const;
  // The messages for the command's record (docs/internals/wal-format.md), as many as fit into 1
  // MiB. `counts_omitted`: a last entry says how many did not.
  std::string record_messages(bool counts_omitted);
  // Sends what was collected; each copy leaves when `record` is committed. `publisher` is needed
  // if any_message().
  void publish(storage::Position record, Session* publisher = nullptr);
  void discard() { pending_.clear(); }

 private:
  struct Publication {
    Subscription kind;
    std::string channel, message;
    bool everywhere = false;  // at the other nodes, too
    uint32_t number = 0;      // in the record; 0: it is not there
    // If there are any, it is sent once for each, with that behind the channel's name.
    std::vector<std::string> suffixes = {};
  };

  [[nodiscard]] bool is_unseen(int database, std::string_view key) const;

  PubSub& pubsub_;
  const ShardStatus* shards_ = nullptr;
  std::vector<Publication> pending_;
  uint32_t wanted_events_ = 0;
  std::vector<std::string> last_fields_;  // of notify_fields()
};

}  // namespace kvorum::server
