// Forwards one client's commands to the leader and receives the replies. The commands sent to one
// leader form a numbered sequence, a "stream" (unrelated to XADD). A command is resent only if it
// cannot take effect twice (ForwardedCommand::Repeat). A reply lost in a failover is recovered from
// the committed log record. If neither works, the client is told that the outcome is unknown.
// Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "base/ring.h"
#include "server/cluster/forwarding/command_queue.h"
#include "server/cluster/forwarding/forwarding_links.h"
#include "server/cluster/forwarding/leader_watches.h"
#include "server/cluster/forwarding/reply_delivery.h"
#include "server/cluster/forwarding/stream_trace.h"
#include "server/cluster/forwarding/stream_writer.h"
#include "server/cluster/forwarding/unanswered_commands.h"
#include "server/cluster/forwarding/unsent_commands.h"
#include "server/cluster/leadership/read_index.h"
#include "server/cluster/view/cluster_view.h"
#include "server/engine/stats/call_report.h"

namespace kvorum::server {

class ForwardedClient {
 public:
  // What all clients of a node share.
  struct Shared {
    const ClusterView& cluster;
    ReadIndex& read_index;
    ForwardingLinks& links;
    uint64_t newest_id = 0;  // of streams and publishers: unique across nodes and restarts
    bool hurries = false;    // shutting down: wait only for commands that have been executed
    size_t bytes = 0;        // of all queues
    storage::Position relayed = {};  // see Forwarder::relayed()
    absl::flat_hash_map<uint64_t, ForwardedClient*> streams = {};
    CommandPool pool = {};
  };

  ForwardedClient(Node& node, Shared& shared, Session& of);

  Session& session;
  CommandQueue queue;
  bool scheduled = false;

  // --- The client.
  void take(std::unique_ptr<ForwardedCommand> command);
  void unwatch();
  // CLIENT UNBLOCK: recalls the oldest command from the leader, then ends its wait. REQUIRES: that
  // command is a blocking one.
  void unblock(bool with_error);
  // The client's input is at EOF. A blocking command that finds data is still answered; one that
  // would have to wait for a key closes the session.
  void input_ended() { input_ended_ = true; }
  // Tells the leader that the stream has ended. Call before destroying this object.
  void close_stream();

  // --- The leader and the log.
  storage::NodeId leader() const { return leader_; }  // of its stream
  void receive(const peer::Relay& relay);
  void receive(peer::Replies replies);
  void connection_lost(storage::NodeId peer);
  void leader_changed();
  void applying(uint64_t sequence) { applied_sequence_ = sequence; }
  void command_applied(const storage::RecordView& record) {
    trace_.command_applied(record, sequence_);
    session.write_elsewhere =
        std::max(session.write_elsewhere, {record.header.term, record.header.lsn});
  }
  bool hold_push(std::string_view bytes);
  // Call when a snapshot replaces log records that this node has not seen.
  void records_skipped() { trace_.doubt_through(sequence_); }
  // Takes commands blocked on a key back from the leader and resends them. Otherwise, after a
  // snapshot, the log could not show at the next failover whether they were executed.
  void recall_waiters();
  // Call when more commands are disabled: those that wait to be sent may be among them.
  void refuse_disabled();

  // --- Time.
  enum class Next : uint8_t {
    kNothing,  // until something happens
    kMore,     // call again, when the other clients have had their turn
    kSoon,     // waiting for room on the link, for a commit, or for this node to apply a record
  };
  // Delivers replies, and sends a fair share of the commands that wait. REQUIRES: no command is
  // running.
  Next pump();
  // True: pump() has something to do.
  bool tick();

 private:
  using State = ForwardedCommand::State;

  bool same_leader() const;
  bool begin_stream();
  Next send_some();
  bool may_send(size_t index);
  bool answer_unsent(size_t index);
  bool put_renewals_first();
  void send(size_t index);
  void send_again(ForwardedCommand& command);
  void recall();

  bool may_take(const peer::Replies& replies) const;
  void take_held_replies();
  void take(const peer::Replies& replies, bool timed_out);
  void take_note(CallReport::Note note, uint64_t sequence);
  void take_replies(std::string_view bytes, uint64_t through, storage::Position reflects,
                    bool timed_out);
  void take_reply(ForwardedCommand& command, std::string_view reply);
  void take_error(ForwardedCommand& command, std::string_view error);
  void answer_error(ForwardedCommand& command, std::string_view error);
  void answer_nil(ForwardedCommand& command);
  ForwardedCommand* find_sent(uint64_t sequence);
  void end_unblocked();
  bool wind_up();
  void recall_marked_waiter();
  void close_finished_stream();

  void refuse_overdue();
  void stop_taking_answers();
  void look_at_unanswered();
  void settle_unanswered();
  void answer_from_log(ForwardedCommand& command, const StreamTrace::Answer& recorded);

  Node& node_;
  const ClusterView& cluster_;
  Shared& shared_;
  uint64_t newest_serial_ = 0;
  LeaderWatches watches_;
  UnsentCommands unsent_;
  ReplyDelivery delivery_;
  bool input_ended_ = false;

  // The current stream, with its leader and term. A change of either, or a lost connection, starts
  // a new stream.
  uint64_t stream_ = 0;
  storage::NodeId leader_{0};
  storage::Term term_{0};
  uint64_t sequence_ = 0;
  uint64_t applied_sequence_ = 0;
  bool closed_ = true;           // nothing more is sent in this stream
  bool refused_ = false;         // the leader refused: send nothing until the next tick or leader
  uint64_t receipt_due_ = 0;     // the leader is to be told when this reply has come; 0: none
  bool replaced_reply_ = false;  // an error has replaced a reply, so no receipt would be true
  StreamTrace trace_;
  UnansweredCommands unanswered_;
  StreamWriter writer_;
  std::string reply_part_, calls_part_;  // an incomplete reply and CallReport
  // Replies that have come ahead of their commit, and all behind them.
  struct Ahead {
    peer::Replies replies;
    int64_t deadline_us = 0;  // as for a gate
    size_t bytes() const { return replies.bytes.size() + replies.calls.size(); }
  };
  base::Ring<Ahead> ahead_;
};

}  // namespace kvorum::server
