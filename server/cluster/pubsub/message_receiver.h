// Receives Pub/Sub messages from other nodes, acknowledges them, and delivers each once to local
// subscribers. See docs/internals/replication.md, Published messages. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "server/cluster/leadership/read_index.h"
#include "server/cluster/pubsub/recorded_messages.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"
#include "server/engine/replies/publications.h"
#include "server/engine/replies/pubsub.h"
#include "server/engine/session/message_id.h"

namespace kvorum::server {

class Access;
class Host;
class Session;
class Tracking;
class WaitingSessions;

class MessageReceiver {
 public:
  MessageReceiver(const ClusterView& cluster, const ReadIndex& read_index, const TaskContext& task,
                  PubSub& pubsub, const Tracking& tracking, Access& access, WaitingSessions& waits)
      : cluster_(cluster),
        read_index_(read_index),
        clock_(task.clock),
        log_(task.log),
        pubsub_(pubsub),
        publications_(task.publications),
        tracking_(tracking),
        access_(access),
        waits_(waits),
        host_(task.host),
        recorded_(cluster, task, pubsub, [this](int64_t subscribed_by_us, std::string_view missed) {
          disconnect_subscribers(subscribed_by_us, missed);
        }) {}

  void receive(const Session& from, const peer::Messages& messages);
  // Delivers and acknowledges held messages. A message is held so that it does not overtake the
  // keyspace events and invalidations of earlier log records.
  void end_turn();
  // Delivers those that need not be held any more. Returns the record that the next one waits for,
  // which is not applied yet; Lsn::max(): none does.
  storage::Lsn deliver_due();
  // This node, as the leader, has queued a message for its subscribers behind this record.
  void note_own_message(storage::Position record) {
    if (record > log_.commit()) own_gate_ = std::max(own_gate_, record);
  }
  // Records the id. Returns false for a duplicate, and for a message that a later one of its
  // publisher has overtaken: its PUBLISH has failed, or this node was left behind.
  bool is_new(const MessageId& id);
  // True if the sender's messages up to this number were delivered. If not, the postponed sessions
  // are woken at the next delivery.
  bool has_delivered(storage::NodeId sender, uint64_t number);
  // Call when a snapshot replaces records whose keyspace events this node has not sent.
  void records_skipped();
  // Disconnects the subscribers that it concerns, if they had subscribed by then. `term`: of
  // the leader that reports it.
  void note_gap(const peer::Gap& gap, storage::Term term,
                int64_t subscribed_by_us = PubSub::kAnyTime);
  // For PubSub::deliver, of a message that was delayed for so long; 0: it was not.
  int64_t subscribed_by(int64_t delay_us) const {
    return delay_us == 0 ? PubSub::kAnyTime : time_before(delay_us);
  }
  RecordedMessages& recorded() { return recorded_; }

  // Resends the last acknowledgement, which may have been lost with the previous link.
  void link_ready(storage::NodeId peer, uint64_t peer_start);
  void peer_session_closed(const Session& session);

 private:
  struct Received {
    uint64_t session = 0;  // on which the messages arrived
    uint64_t last = 0;     // number of the last delivered message
    bool confirmed = true;
  };
  // How far one process's messages have come, across its connections.
  struct Progress {
    uint64_t start = 0;  // its Hello::start
    uint64_t accepted = 0, delivered = 0;
  };
  struct Held {
    storage::NodeId sender{0};
    uint64_t session = 0;  // 0: it has ended
    peer::Messages messages;
    size_t delivered_bytes = 0;
    storage::Term term{0};  // this node's, when they came
    int64_t until_us = 0;   // in TurnClock::patience_us()
    int64_t came_us = 0;    // monotonic
    int64_t subscribed_by_us = 0;
  };
  // By publisher: the serial and index of its newest message.
  using Newest = absl::flat_hash_map<uint64_t, std::pair<uint64_t, uint32_t>>;

  bool doubts_users(int64_t came_us) const;
  // Records of former leaders may still come, and messages with them.
  bool lacks_earlier_terms() const { return log_.applied().term < cluster_.term(); }
  bool may_wait() const;
  void check_own_messages();
  // Returns the undelivered rest. Stops at a message whose record is not applied yet if `patient`,
  // or if that record may revoke a subscriber's permission (unless there is no leader to ask).
  std::string_view deliver(std::string_view bytes, bool patient, int64_t came_us,
                           int64_t subscribed_by_us);
  // Returns the messages that this node has not had yet, and deals with a gap before them.
  std::string_view resume(storage::NodeId sender, const peer::Messages& messages);
  Progress& progress_of(storage::NodeId sender, uint64_t start);
  int64_t time_before(int64_t age_us) const;
  int64_t before_this_term_us() const;
  void disconnect_subscribers(int64_t subscribed_by_us, std::string_view missed,
                              bool spares_shard_channels = false);
  void note_disconnected(size_t subscribers, std::string_view missed);
  void deliver_late(const peer::PackedMessage& message, int64_t subscribed_by_us);
  void note_delivered(storage::NodeId sender, uint64_t session, const peer::Messages& messages);
  void confirm();

  const ClusterView& cluster_;
  const ReadIndex& read_index_;
  const TurnClock& clock_;
  const RecordLog& log_;
  PubSub& pubsub_;
  const Publications& publications_;
  const Tracking& tracking_;
  Access& access_;
  WaitingSessions& waits_;
  Host& host_;
  RecordedMessages recorded_;
  std::map<storage::NodeId, Received> received_;
  std::map<storage::NodeId, Progress> progress_;
  // Earlier leaders' messages are dropped: those who had subscribed to them are disconnected.
  storage::Term gap_term_{0};
  storage::Position own_gate_;  // of the newest note_own_message(); zero once its fate is known
  storage::Term seen_term_{0};
  int64_t term_seen_us_ = 0;    // monotonic
  bool sessions_wait_ = false;  // for has_delivered()
  std::deque<Held> held_;       // unconfirmed, so the senders' windows limit them
  // Two generations bound the memory: when `newer_` is full, it replaces `older_`.
  Newest newer_, older_;
};

}  // namespace kvorum::server
