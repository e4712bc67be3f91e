// Sends what is published at this node to all others, in order, and drops nothing while their links
// live: a slow link holds the publishers up instead. The reply of a publisher waits until the nodes
// with subscribers have confirmed its message, so whatever is published after that reply, at any
// node, arrives later. docs/internals/replication.md, Published messages. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "server/cluster/links/peer_link.h"
#include "server/cluster/pubsub/subscriber_reports.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/packed_messages.h"
#include "server/engine/host/host.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/log/record_log.h"
#include "server/engine/options/options.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/stats/statistics.h"

namespace kvorum::server {

class MessageSender {
 public:
  // Publishers wait while more than this is not confirmed by all nodes.
  static constexpr size_t kBacklogBytes = size_t{8} << 20;
  // Unconfirmed on one link. This is the messages' own share: records do not use it up.
  static constexpr size_t kWindowBytes = size_t{512} << 10;

  // `open_gates` is called when confirmed() may have risen.
  MessageSender(const ClusterView& cluster, const SubscriberReports& subscribers, Host& host,
                const Options& options, const TurnClock& clock, const RecordLog& log,
                WaitingSessions& waits, Statistics& statistics, std::function<void()> open_gates)
      : cluster_(cluster),
        subscribers_(subscribers),
        host_(host),
        options_(options),
        clock_(clock),
        log_(log),
        waits_(waits),
        statistics_(statistics),
        open_gates_(std::move(open_gates)) {}

  // The message leaves when the record `gate` is committed, and after those before it. Returns its
  // number if the publisher's reply has to wait for it (Gate::message), else 0.
  uint64_t add(const peer::PackedMessage& message, storage::Lsn gate);
  // The records above `kept` are gone, or nobody knows when they will be committed: the messages
  // that wait for them are never sent.
  void forget_above(storage::Lsn kept);
  // For GateView::messages_confirmed. Nobody waits for a node that has confirmed nothing for an
  // election timeout.
  uint64_t confirmed() const;
  bool backed_up() const { return bytes_ > kBacklogBytes; }
  // This node stops: what is not confirmed counts as lost.
  void give_up();

  // Our own link to the peer.
  void link_ready(storage::NodeId peer);
  void link_lost(storage::NodeId peer);
  void receive(storage::NodeId from, const peer::MessagesAck& ack);
  void end_turn();
  void tick();

 private:
  struct Queued {
    storage::Lsn gate{0};
    int64_t added_us = 0;  // TurnClock::patience_us()
    std::string bytes;     // packed; empty: it is forgotten
  };
  // A peer whose link is up. Messages are numbered 1, 2, 3 … from the start of this process.
  struct Receiver {
    bool confirms = false;  // a build before version 8 does not: there, sent counts as confirmed
    uint64_t sent = 0, confirmed = 0;
    size_t unconfirmed_bytes = 0;
    int64_t confirmed_us = 0;  // when it last confirmed something
    int64_t progress_us = 0;   // when it last had room, or nothing to be sent
    // Not 0: it has held the publishers up for too long, and gets nothing until it has room again,
    // or has confirmed this message.
    uint64_t skipped_after = 0;
    uint64_t in_doubt = 0;  // meanwhile: how many it was sent and has not confirmed
  };

  uint64_t newest() const { return before_queue_ + queue_.size(); }
  const Queued& queued(uint64_t number) const { return queue_[number - before_queue_ - 1]; }
  bool awaited(storage::NodeId peer, const Receiver& receiver) const;
  void send(storage::NodeId peer, Receiver& receiver);
  void send_one_by_one(PeerLink& link, Receiver& receiver);
  void skip(storage::NodeId peer, Receiver& receiver);
  void count_lost(storage::NodeId peer, uint64_t messages);
  void log_end_of_loss(storage::NodeId peer);
  void trim();

  const ClusterView& cluster_;
  const SubscriberReports& subscribers_;
  Host& host_;
  const Options& options_;
  const TurnClock& clock_;
  const RecordLog& log_;
  WaitingSessions& waits_;
  Statistics& statistics_;
  const std::function<void()> open_gates_;
  std::deque<Queued> queue_;  // until all receivers have confirmed them
  uint64_t before_queue_ = 0;
  uint64_t released_ = 0;  // up to here their records are committed
  size_t bytes_ = 0;
  bool replies_wait_ = false;
  std::map<storage::NodeId, Receiver> receivers_;
  std::map<storage::NodeId, uint64_t> lost_;  // since the peer last got messages
};

}  // namespace kvorum::server
