// Drives the Raft state machine (Replica): feeds it time, messages and log events, and carries out
// its output (Ready) on the log and the links. See docs/internals/replication.md. Belongs to the
// loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "replication/replica.h"
#include "server/cluster/leadership/leader_watch.h"
#include "server/cluster/members/member_links.h"
#include "server/cluster/pubsub/left_behind.h"
#include "server/cluster/pubsub/message_sender.h"
#include "server/cluster/shipping/shipper.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/session/output_queue.h"
#include "server/engine/session/session.h"
#include "storage/log/identity.h"

namespace kvorum::server {

class Node;

// What the replica has to know from the data directory.
struct ClusterStart {
  storage::Identity identity;
  replication::ReplicaStart replica;  // the driver adds identity, times and options
  uint64_t log_time_ms = 0;           // time of day in the newest record
  std::optional<peer::Birth> birth;   // bootstrap data for later nodes; none if standalone
  // Makes a founding record durable, when a standalone node grows.
  using SaveBirth = std::function<absl::Status(const peer::Birth&)>;
  SaveBirth save_birth;
};

class ReplicaDriver {
 public:
  class Listener {
   public:
    // The log has undone what was not committed, and takes no more records from this node.
    virtual void leadership_ended() = 0;
    virtual void membership_changed() = 0;
    // The leader, term or role has changed. A newly elected node calls begin_leading() in here.
    virtual void role_changed() = 0;
    // The commit, a durable position or the lease may have moved.
    virtual void progressed() = 0;

   protected:
    ~Listener() = default;
  };

  ReplicaDriver(Node& node, ClusterView& cluster, MemberLinks& member_links,
                LeaderWatch& leader_watch, Shipper& shipper, MessageSender& message_sender,
                const LeftBehind& left_behind, Listener& listener);

  // Creates the replica, as a follower.
  void start(ClusterStart start);
  // Gives the engine ClusterView::status(). It has to be called after everything that changes the
  // status; the simulator checks that.
  void update_status();
  // During long work (base/long_work.h): tells the peers that this node is alive, if a heartbeat is
  // due. It sends, and does nothing else.
  void keep_alive();

  // --- Messages.
  void receive(const Session& from, replication::Message& message);
  // Keeps the sender's membership, for judging a VOTE that is its very next message.
  void note_members(const Session& from, const peer::Members& members) {
    members_before_vote_[from.id] = members;
  }
  // Call it when any other message arrives on the session, or the session closes.
  void forget_members(const Session& from) { members_before_vote_.erase(from.id); }

  // --- REQUIRES of all that follow: start() was called.
  // After changing the replica, call do_ready() or leave that to the end of the turn.
  replication::Replica& replica() { return *replica_; }
  // Tells the replica what time it is, which may change this node's role. Call it before a message
  // is handled, so that after a stall of the loop neither the message nor this node's leadership is
  // judged by an old time.
  void advance_time();
  // Tells the replica of all sealed records. Always before anything that may end its leadership:
  // otherwise it would not know that they have to be cut off.
  void propose_sealed();
  // Carries out the replica's pending output: log changes, messages, commits and role changes.
  void do_ready();
  // The same without Listener::progressed(). True if there was output, and that call is due.
  [[nodiscard]] bool carry_out_decisions();
  // Sends the followers what they may be sent now. REQUIRES: this node is elected.
  void ship();
  // Call it when this node is elected, also at a witness.
  void begin_leading();
  bool has_begun_leading() const { return led_term_ != storage::Term{0}; }
  // Gives up leadership, though there is no successor. Commands that wait to be executed here are
  // refused.
  void step_down();
  // Appends a membership record, which is in force by the end of this turn. REQUIRES: this node
  // leads, no record is open, may_change_membership().
  storage::Position change_membership(const replication::Membership& changed);
  // A read made at `read_us` may be answered once reads_until_us() reaches the returned time.
  int64_t confirm_leadership(int64_t read_us) {
    return confirming_us_ = replica_->confirm_leadership(read_us);
  }
  // A full disk has cut the records after `kept` off the log. do_ready() has to follow.
  void log_tail_lost(storage::Position kept);
  // A leader without other members keeps its term when a full disk drops that term's first record.
  // Nothing is committed without one, so this appends a no-op once there is room.
  void replace_lost_first_record();
  void warn_of_damage() const;

  // For WAITAOF. Leader: asks the followers that have this record, but have not synced it, to do
  // so. It may be called as often as the wait is checked.
  void ask_followers_to_sync(storage::Lsn lsn);
  // Follower: syncs the log. report_sync(), after each write of the log, then tells the leader.
  void sync_for_leader(storage::Lsn through);
  void report_sync();

  // The membership in force at the newest applied record; nullptr: a newer one has to be applied
  // first.
  const replication::Membership* applied_membership() const;
  GateView gate_view() const;

 private:
  bool has_room_for_records(uint64_t bytes);
  void do_log_changes(const replication::Ready& ready);
  void stop_leading();
  void send(const replication::Message& message);
  void send_held();

  Node& node_;
  Host& host_;
  const TurnClock& clock_;
  RecordLog& log_;
  ClusterView& cluster_;
  MemberLinks& member_links_;
  LeaderWatch& leader_watch_;
  Shipper& shipper_;
  MessageSender& message_sender_;
  const LeftBehind& left_behind_;
  Listener& listener_;
  std::unique_ptr<replication::Replica> replica_;
  std::map<uint64_t, peer::Members> members_before_vote_;  // by session
  std::vector<replication::Message> held_;                 // sent when the hard state is saved
  mutable std::vector<storage::Lsn> durable_on_;           // for gate_view()
  // The committed membership whose record a full disk has cut off the log; 0: none.
  storage::Lsn lost_membership_lsn_{0};
  replication::Membership lost_membership_;
  storage::Position proposed_;  // leading: end of the log, as the replica knows it
  storage::Term led_term_{0};   // as leader or caretaker; 0: it is neither
  int64_t confirming_us_ = 0;   // last result of confirm_leadership(); 0: confirmed
  int64_t advanced_us_ = 0;     // last advance_time()
  // Since the last advance_time(): the time of the last heartbeat, and the longest gap between two.
  int64_t sign_us_ = 0, silent_us_ = 0;
  struct SyncRequest {
    storage::Lsn through{0};
    int64_t sent_us = 0;
  };
  std::map<storage::NodeId, SyncRequest> sync_requests_;  // the newest to each follower
  std::optional<storage::Lsn> sync_to_report_;
  std::optional<replication::Membership> in_options_;  // last copied into the node's options
  bool doubted_ = false;  // the log is still marked as possibly missing acknowledged records
  bool in_ready_ = false;
};

}  // namespace kvorum::server
