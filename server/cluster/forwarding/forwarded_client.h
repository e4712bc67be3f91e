// One client of this node whose commands a leader must execute: sends them in order, in one stream
// for each leader, and takes their answers. A command is sent again only if that cannot make it
// take effect twice (ForwardedCommand::Repeat). A reply that was lost with the leader is taken from
// the committed record. Where neither works, a write's outcome is unknown, and the client is told
// so.
//
// A command waits for a leader for write-timeout-ms in all, however often leaders change; then it
// is refused. The time at a leader, another node or this one, does not count: there it may be
// postponed (CLIENT PAUSE, no room) for as long as the commands of the leader's own clients.
// Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "server/cluster/forwarding/command_queue.h"
#include "server/cluster/forwarding/forwarding_links.h"
#include "server/cluster/forwarding/stream_trace.h"
#include "server/cluster/forwarding/stream_writer.h"
#include "server/cluster/leadership/read_index.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

// The error for a command that was not sent to any leader: it was certainly not executed.
std::string_view why_not_sent(const ClusterView& cluster);

class ForwardedClient {
 public:
  // A command that is lost this often is not sent again: it may be what kills the leaders.
  static constexpr int kMaxLosses = 3;

  // What all clients of a node share.
  struct Shared {
    const ClusterView& cluster;
    ReadIndex& read_index;
    ForwardingLinks& links;
    uint64_t newest_id = 0;  // of streams and publishers: unique across nodes and restarts
    uint32_t version = 0;    // of the cluster: says what the records of this and later leaders tell
    bool hurries = false;    // the node stops, and waits only for commands that have been executed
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
  // Ends the wait of its oldest command as soon as no leader has it. REQUIRES: it is one that
  // waits.
  void unblock(bool with_error);
  // The client sends nothing more, and may be gone. A command of it that finds something to take is
  // still answered; one that has to wait for a key closes the session.
  void input_ended() { input_ended_ = true; }
  // Tells the leader that the stream is over. Call it before the client goes.
  void close_stream();

  // --- The leader and the log.
  storage::NodeId leader() const { return leader_; }  // of its stream
  void receive(const peer::Relay& relay);
  void receive(const peer::Replies& replies);
  void connection_lost(storage::NodeId peer);
  void leader_changed();
  void applying(uint64_t sequence) { applied_sequence_ = sequence; }
  void command_applied(const storage::RecordView& record) {
    trace_.command_applied(record, sequence_);
    session.write_elsewhere =
        std::max(session.write_elsewhere, {record.header.term, record.header.lsn});
  }
  bool hold_push(std::string_view bytes);
  // A snapshot takes the place of records that this node has not seen.
  void records_skipped() { trace_.doubt_through(sequence_); }
  // After an upgrade or a snapshot the log cannot tell whether earlier commands were executed.
  // Recalls those that wait for a key and sends them again, so that it can at the next failover.
  void recall_waiters();

  // --- Time.
  enum class Next : uint8_t {
    kNothing,  // until something happens
    kMore,     // call again, when the other clients have had their turn
    kSoon,     // it waits for room on the link, or for this node to apply a record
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
  bool may_send(size_t index, uint32_t version);
  bool answer_unsent(size_t index, uint32_t version);
  bool watch_lost(size_t exec);
  void send(size_t index);
  void send_again(ForwardedCommand& command);
  bool recall();

  void take_replies(std::string_view bytes, uint64_t through, storage::Position reflects,
                    bool counted);
  void take_reply(ForwardedCommand& command, std::string_view reply);
  void answer_error(ForwardedCommand& command, std::string_view error);
  void answer_nil(ForwardedCommand& command);
  bool deliver();
  ForwardedCommand* find_sent(uint64_t sequence);
  void note_watch(const ForwardedCommand& oldest);
  bool waits_for_apply(const ForwardedCommand& command);
  void end_unblocked();
  bool wind_up();

  int64_t deadline_us() const;
  void move_deadline(ForwardedCommand& command) const;
  void refuse_waiting();
  bool shows_in_log(const ForwardedCommand& command) const;
  void stop_taking_answers();
  void look_at_unanswered();
  uint64_t newest_executed();
  void settle_unanswered();
  void settle(ForwardedCommand& command, uint64_t executed);

  Node& node_;
  const ClusterView& cluster_;
  Shared& shared_;
  uint64_t newest_serial_ = 0;
  uint64_t watch_stream_ = 0;  // in which the delivered WATCH was executed; 0: there is none
  bool input_ended_ = false;
  int64_t held_since_us_ = 0;  // the oldest reply waits for its record; 0: it does not

  // The stream in which its commands are sent, and the leader and term for which that is meant.
  // Another leader or term, or a lost connection, begins a new one.
  uint64_t stream_ = 0;
  storage::NodeId leader_{0};
  storage::Term term_{0};
  uint64_t sequence_ = 0;
  uint64_t applied_sequence_ = 0;
  bool closed_ = true;    // nothing more is sent in it
  bool refused_ = false;  // nor in another one, until the next tick or the next leader
  bool lost_ = false;     // no more answers are taken: the log has to tell
  int64_t give_up_us_ = ForwardedCommand::kNever;  // on unanswered commands; patience_us()
  int64_t ask_us_ = 0;                             // when to ask the leader where it has ended
  StreamTrace trace_;
  StreamWriter writer_;
  std::string reply_part_, calls_part_;  // whose rest has not come yet
};

}  // namespace kvorum::server
