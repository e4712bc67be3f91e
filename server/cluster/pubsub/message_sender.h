// Sends Pub/Sub messages to all other nodes, in order. A slow link blocks publishers. What a broken
// link has lost is sent again; messages are dropped only if it stays down or stalled, and then the
// node is told. A publisher's reply waits until the nodes with subscribers have confirmed the
// message, or are left behind (left_behind.h). So whatever is published after that reply, at any
// node, arrives later. See
// docs/internals/replication.md, Published messages. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/packed_messages.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"
#include "server/engine/stats/statistics.h"

namespace kvorum::server {

class PeerSessions;
class ReplyGates;
class SubscriberReports;
class WaitingSessions;

class MessageSender {
 public:
  // Publishers wait while more than this is not confirmed by all nodes.
  static constexpr size_t kBacklogBytes = size_t{8} << 20;
  // The limit of unconfirmed message bytes on one link. Log records do not count towards it.
  static constexpr size_t kWindowBytes = size_t{512} << 10;
  // For how long a message is kept for a node whose link is down.
  static constexpr int64_t kKeptUs = 60'000'000;

  // `start`: this process's Hello::start.
  // `open_gates` releases waiting replies. It is called when confirmed() may have risen.
  MessageSender(const ClusterView& cluster, const SubscriberReports& subscribers,
                const PeerSessions& sessions, ReplyGates& gates, Host& host, const Options& options,
                const TurnClock& clock, const RecordLog& log, WaitingSessions& waits,
                Statistics& statistics, uint64_t start, std::function<void()> open_gates)
      : cluster_(cluster),
        subscribers_(subscribers),
        sessions_(sessions),
        gates_(gates),
        host_(host),
        options_(options),
        clock_(clock),
        log_(log),
        waits_(waits),
        statistics_(statistics),
        start_(start),
        open_gates_(std::move(open_gates)) {}

  // Queues the message, to be sent in order once the log record `gate` is committed. Returns its
  // number if the publisher's reply has to wait for it (Gate::message), else 0. `delay_us`: for how
  // long it was held up on its way from another shard.
  uint64_t add(const peer::PackedMessage& message, storage::Lsn gate, int64_t delay_us = 0);
  // Queues an empty message that the leader and all linked nodes confirm, also without subscribers.
  // They have then read all that this node has sent before. Returns its number, or 0 if none is
  // awaited.
  uint64_t add_marker();
  uint64_t newest_marker() const { return newest_marker_; }
  bool is_confirmed_by(storage::NodeId peer, uint64_t number) const;
  // Drops the messages that wait for records above `kept`, which are gone or may never commit.
  void forget_above(storage::Lsn kept);
  // The highest message number confirmed by all nodes with subscribers, except those that are left
  // behind and silent for an election timeout. UINT64_MAX: nothing is awaited. For
  // GateView::messages_confirmed.
  uint64_t confirmed() const;
  // True if a responsive or awaited node has yet to confirm a message, markers aside.
  bool owes_messages() const;
  // The number of the last message, markers aside, if the peer has not confirmed it; else 0.
  uint64_t last_unconfirmed_by(storage::NodeId peer) const;
  // Some message has not been handed to the links yet.
  bool holds_messages() const { return released_ < newest(); }
  bool backed_up() const { return bytes_ > kBacklogBytes; }
  // The peer has a link, and has not kept a message waiting for half an election timeout.
  bool keeps_up(storage::NodeId peer) const;
  // Replies may soon have to leave without the peer's confirmation.
  bool falls_behind(storage::NodeId peer) const;
  // Once this record is committed, replies do not wait for a silent peer. nullopt: they wait again.
  void leave_behind(storage::NodeId peer, std::optional<storage::Position> record);
  // For shutdown: counts all unconfirmed messages as lost.
  void give_up();

  // Events of this node's outgoing link to the peer.
  void link_ready(storage::NodeId peer);
  void link_lost(storage::NodeId peer);
  void receive(storage::NodeId from, const peer::MessagesAck& ack);
  // Sends the messages that wait for no record after `commit`.
  void send_until(storage::Lsn commit);
  void end_turn() { send_until(log_.commit().lsn); }
  void tick();

 private:
  struct Queued {
    storage::Lsn gate{0};
    int64_t added_us = 0;  // TurnClock::patience_us()
    std::string bytes;     // packed; empty: a marker, or dropped by forget_above()
    int64_t delay_us = 0;  // see add()
  };
  // A peer. Messages are numbered 1, 2, 3 … from the start of this process.
  struct Receiver {
    bool linked = false;
    bool ever_linked = false;  // until then nothing waits for its confirmations
    // The messages up to this one were published before its link came up.
    uint64_t linked_after = 0;
    uint64_t sent = 0, confirmed = 0;
    size_t unconfirmed_bytes = 0;
    int64_t confirmed_us = 0;  // when it last confirmed something
    int64_t progress_us = 0;   // when it last had room, or nothing to be sent
    // Not 0: the peer has blocked publishers for too long. It is skipped until it confirms this
    // message number.
    uint64_t skipped_after = 0;
    uint64_t in_doubt = 0;     // while skipped: messages sent and not confirmed
    uint64_t newest_lost = 0;  // the newest message that was given up, or is in doubt
    int64_t lost_added_us = 0;
    bool must_tell_loss = false;  // send a batch, even an empty one, that names `newest_lost`
    std::optional<storage::Position> left_behind = {};  // see leave_behind()
  };

  uint64_t newest() const { return before_queue_ + queue_.size(); }
  const Queued& queued(uint64_t number) const { return queue_[number - before_queue_ - 1]; }
  // Returns the message's number if any node is awaited, else 0.
  uint64_t enqueue(Queued queued);
  uint64_t count_messages(uint64_t after, uint64_t through) const;
  void note_whether_cut_off();
  bool must_give_up(storage::NodeId peer, const Receiver& receiver) const;
  Receiver& receiver_of(storage::NodeId peer);
  int64_t silent_us(const Receiver& receiver) const;
  bool is_confirming(const Receiver& receiver) const;
  uint64_t first_missing(const Receiver& receiver) const;
  bool owes_message(storage::NodeId peer, const Receiver& receiver) const;
  void fail_unconfirmed();
  bool awaited(storage::NodeId peer, const Receiver& receiver) const;
  void send(storage::NodeId peer, Receiver& receiver);
  peer::Messages next_batch(Receiver& receiver);
  void skip(storage::NodeId peer, Receiver& receiver);
  void count_lost(storage::NodeId peer, uint64_t messages);
  void log_end_of_loss(storage::NodeId peer);
  void trim();

  const ClusterView& cluster_;
  const SubscriberReports& subscribers_;
  const PeerSessions& sessions_;
  ReplyGates& gates_;
  Host& host_;
  const Options& options_;
  const TurnClock& clock_;
  const RecordLog& log_;
  WaitingSessions& waits_;
  Statistics& statistics_;
  const uint64_t start_;
  const std::function<void()> open_gates_;
  std::deque<Queued> queue_;  // until all receivers have confirmed them
  uint64_t before_queue_ = 0;
  uint64_t released_ = 0;                            // messages up to this number may be sent
  uint64_t newest_message_ = 0, newest_marker_ = 0;  // newest() is the greater of the two
  uint64_t failed_through_ = 0;                      // no reply waits for these messages any more
  size_t bytes_ = 0;
  bool replies_wait_ = false;
  // As a leader, this node has lost its majority, and it has found no other leader yet.
  bool is_cut_off_ = false;
  int64_t cut_off_until_us_ = 0;
  std::map<storage::NodeId, Receiver> receivers_;
  std::map<storage::NodeId, uint64_t> lost_;  // since the peer last got messages
};

}  // namespace kvorum::server
