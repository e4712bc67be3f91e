// Delivers a Pub/Sub message of a script or transaction from its log record if the copy that the
// leader sends after the commit does not arrive. Never delivers both. See
// docs/internals/replication.md, Messages of a lost leader. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/container/btree_set.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/packed_messages.h"
#include "server/engine/keys/task_context.h"
#include "storage/log/record.h"

namespace kvorum::server {

class PubSub;

class RecordedMessages {
 public:
  // Ends the subscribers that had subscribed by that time. They lack a message that this node
  // cannot deliver in its place; `missed` says which, for the log.
  using Disconnect = std::function<void(int64_t subscribed_by_us, std::string_view missed)>;

  RecordedMessages(const ClusterView& cluster, const TaskContext& task, PubSub& pubsub,
                   Disconnect disconnect)
      : cluster_(cluster), task_(task), pubsub_(pubsub), disconnect_(std::move(disconnect)) {}

  // Delivers a message from another node, unless it was already delivered from the log. See
  // PubSub::deliver.
  void receive(const peer::PackedMessage& message, int64_t subscribed_by_us);
  // Starts waiting for the leader's copies of the record's messages. The record may be uncommitted.
  void command_applied(const storage::RecordView& record);
  // Delivers the messages whose leader has been replaced, or is overdue with them.
  void end_turn();
  // Call when an incoming peer connection closes: messages may have been lost.
  void connection_closed();

 private:
  using Place = std::pair<storage::Position, uint32_t>;  // a record, and a message's number in it
  struct Awaited {
    Place place;
    std::string channel, text;
    int64_t published_us = 0;  // monotonic
    int64_t applied_us = 0;    // TurnClock::patience_us()
    // It stands for messages without a text here, and has the place and time of the last.
    bool lacks_text() const { return channel.empty(); }
    size_t bytes() const { return sizeof(Awaited) + channel.size() + text.size(); }
  };
  // The first leader after startup sends this node all messages from first contact on. So logged
  // messages before `first_message` predate the subscriptions that waited for that leader.
  // Timestamps cannot decide this, because a follower's cluster time lags.
  struct FirstLeader {
    storage::Term term{0};
    int64_t unheard_us = 0;  // the last time before it was heard; monotonic
    bool awaits_message = true;
    Place first_message;
  };

  void await(Awaited message);
  bool needs_leaders_copy(const Awaited& message) const;
  bool delivered(const Place& place) const;
  // Returns false if the message was delivered before.
  bool note_delivery(const Place& place);
  // Delivers or drops the oldest awaited message. False: its record's outcome is not known yet.
  bool settle_oldest();

  const ClusterView& cluster_;
  const TaskContext& task_;
  PubSub& pubsub_;
  const Disconnect disconnect_;
  FirstLeader first_leader_;
  std::deque<Awaited> awaited_;  // in the order in which they were applied
  size_t awaited_bytes_ = 0;
  // When the newest message was published that was too old to deliver; monotonic. Disconnecting
  // looks at all subscribers, so it is done once for a turn.
  std::optional<int64_t> missed_us_;
  storage::Term newest_term_{0};  // of the messages that have come
  int64_t received_us_ = 0;       // when a leader's message last came; TurnClock::patience_us()
  // The newest messages that were delivered. There are gaps: after a broken connection,
  // later messages may come before this node has applied the records of the lost ones.
  absl::btree_set<Place> delivered_;
};

}  // namespace kvorum::server
