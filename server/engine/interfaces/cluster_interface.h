// Everything that the engine knows of the cluster. server/cluster/ implements it; the engine's
// tests have a fake. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/functional/function_ref.h"
#include "replication/membership.h"
#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "server/engine/command/refusal.h"
#include "server/engine/session/output_queue.h"
#include "server/engine/session/session.h"
#include "storage/disk/cluster_version.h"
#include "storage/disk/types.h"
#include "storage/values/digest.h"

namespace kvorum::storage {
struct HardState;
}

namespace kvorum::server {

class ClusterStorage;

// This node's place in its cluster. The cluster keeps it up to date, and the engine reads it for
// every command. RecordLog::leading() tells whether the node is the leader.
struct ClusterStatus {
  bool started = false;     // the log is loaded, and the node takes part in the cluster
  bool removed = false;     // not a member any more, as far as this node knows
  bool only_voter = false;  // no other node can lead or commit anything
  bool has_witness = false;
  size_t voters = 0;
  size_t members = 0;                          // learners too
  replication::WriteQuorum write_quorum = {};  // the membership's
  uint32_t version = 0;                        // that all members understand
  // Only at the leader:
  bool time_unknown = false;         // the voters' clocks contradict each other
  bool transferring = false;         // leadership is being handed over
  bool being_removed = false;        // its own removal is in the log, but not committed yet
  bool membership_busy = false;      // no new membership can be appended yet
  bool changes_write_rules = false;  // a change of the write quorum or of merging is uncommitted
  size_t awaited_voters = 0;         // not heard from yet, as this node has just begun to lead

  // False until the node has loaded its log, and raised an older format. Meanwhile it refuses
  // commands with ClusterInterface::why_not_serving(), and logs only what the raise needs.
  [[nodiscard]] bool serves() const { return version >= storage::kOldestRunningVersion; }

  bool operator==(const ClusterStatus&) const = default;
};

// Where and when a command runs.
struct Placement {
  enum class Kind : uint8_t {
    kHere,            // execute it on this node
    kForwarded,       // it was sent to the leader, whose answer will be the session's next reply
    kRetryLater,      // try it again, together with the other postponed commands
    kRetryWhenWoken,  // try it again when the cluster wakes the session
    kRefused,
  };

  Kind kind = Kind::kHere;
  Refusal refusal = {};  // if kRefused
};

inline Placement here_unless(Refusal refusal) {
  return refusal ? Placement{Placement::Kind::kRefused, std::move(refusal)} : Placement();
}

// Where a command runs, and whether this node knows enough to run it.
class ClusterRouting {
 public:
  virtual ~ClusterRouting() = default;
  // A leader needs this only for commands about other nodes, and for sessions that have forwarded
  // commands or watches. With forwarded commands, kHere means that it runs ahead.
  // REQUIRES: it has started.
  virtual Placement place(Session& session, const Command& command, resp::Arguments arguments) = 0;
  // For a command inside a script at a follower: true if only the leader can answer, as it is WAIT
  // or PUBSUB, uses a search cursor, or names a key that may have expired.
  virtual bool needs_leader(int database, const Command& command, resp::Arguments arguments) = 0;
  // The session's command waited for something that only the new leader can tell: sends it there.
  // `silent`: its reply is dropped.
  virtual void wait_elsewhere(Session& session, Blocked wait, bool silent) = 0;
  // The sessions that stand for clients of other nodes.
  virtual void for_each_remote_session(absl::FunctionRef<void(Session&)> visit) = 0;
  // Until when (monotonic) this node may go by its users: two heartbeats after it last had every
  // committed change of them.
  virtual int64_t users_sure_until_us() { return INT64_MAX; }
  // Begins to find out whether this node has every change of users that was answered before
  // `now_us`. It has once users_sure_until_us() reaches the result.
  virtual int64_t confirm_users(int64_t now_us) { return now_us; }
  // kHere: this node has every change of users that was answered before the session's command came.
  // kRefused: it cannot get there in time.
  virtual Placement catch_up(Session& /*session*/) { return {}; }
  // This node has a link to the leader, and is a member whose keyspace can be relied on.
  virtual bool can_catch_up() const { return false; }
};

// The clients of this node that have sent commands to the leader.
class ForwardedClients {
 public:
  virtual ~ForwardedClients() = default;
  // CLIENT UNBLOCK of a command that was forwarded: ForwardingState::leader_wait tells what comes
  // of it.
  virtual void unblock(Session& session, bool with_error) = 0;
  // Forgets the keys that the session watches at the leader.
  virtual void unwatch(Session& session) = 0;
  // Takes the session's unsealed reply, and gives it back after those of its forwarded commands.
  // REQUIRES: it has some.
  virtual void hold_reply(Session& session) = 0;
  // A record of this forwarded command is being applied. Returns the id of this node's session that
  // has sent it; 0: none, or not known.
  virtual uint64_t applying_command(storage::RecordSource source) = 0;
  // If a forwarded command of the session has been applied here, but not answered yet: takes the
  // push, sends it after that reply, and returns true.
  virtual bool hold_push(Session& session, std::string_view bytes) = 0;

  // --- The leader's own clients, whose commands go to the next leader if they are undone.
  // The session's EXEC is about to run.
  virtual void note_transaction(const Session& session) = 0;
  // The command has run, and its reply is the last that waits in the session's output.
  virtual void keep(Session& session, const Command& command, resp::Arguments arguments) = 0;
  // REQUIRES: OutputQueue::must_repeat().
  virtual void repeat(Session& session) = 0;
};

// Pub/Sub between the nodes.
class ClusterMessages {
 public:
  virtual ~ClusterMessages() = default;
  // See PubSub::FanOut. The message leaves once the record is committed. `number`: see
  // PubSub::publish.
  virtual bool fan_out(Session& publisher, std::string_view channel, std::string_view message,
                       storage::Position record, uint32_t number) = 0;
  // Publishers have to wait: for a slow link, or until a new leader has delivered earlier messages.
  virtual bool messages_backed_up() const = 0;
  // False for a standalone node that is no shard. Also known while the log is loaded.
  virtual bool has_other_nodes() const = 0;
  // The running command has changed the session's subscriptions. Its reply waits until every node
  // shows what came before that, and counts the subscriptions that it has `added`.
  virtual void order_subscriptions(Session& /*session*/, bool /*added*/) {}
  // Messages from another shard are lost; the newest was published `age_us` ago, or 0 if that is
  // unknown. Disconnects, at all nodes and in order with the messages, the subscribers of channels
  // and patterns that had subscribed by then. REQUIRES: this node leads.
  virtual void messages_missed(int64_t /*age_us*/) {}
};

// What a majority confirms. REQUIRES: the cluster has started.
class ClusterQuorum {
 public:
  virtual ~ClusterQuorum() = default;
  // Voters that could confirm a write now, this node included.
  virtual size_t reachable_voters() const = 0;
  // True if this node was certainly the leader at that time (monotonic).
  virtual bool lease_covers(int64_t read_us) const = 0;
  // If it is not certain: asks the other voters. The read waits until GateView::reads_until_us
  // reaches the time that this returns.
  virtual int64_t confirm_leadership(int64_t read_us) = 0;
  virtual GateView gate_view() const = 0;
  // See Replica::newest_answered().
  virtual storage::Lsn newest_answered() const = 0;
  // Whether a record that was cut off this node's log is committed; nullopt: not known yet.
  virtual std::optional<bool> committed(storage::Position record) const = 0;
  // True if records that were cut off are offered to the next leader, to be merged.
  virtual bool offers_cut_records() const = 0;
  // The term of a record in the log; nullopt: the cluster has not been told of the record yet.
  virtual std::optional<storage::Term> term_at(storage::Lsn lsn) const = 0;
};

class ClusterInterface : protected ClusterQuorum,
                         protected ClusterRouting,
                         protected ClusterMessages {
 public:
  ClusterQuorum& quorum() { return *this; }
  ClusterRouting& routing() { return *this; }
  ClusterMessages& messages() { return *this; }
  virtual ForwardedClients& forwarded() = 0;
  virtual ClusterStorage& storage() = 0;

  // The error that commands get until ClusterStatus::serves().
  virtual std::string why_not_serving() const = 0;
  // The -MOVED for a client of Redis Cluster, if this node is removed or cut off; otherwise empty.
  virtual std::string send_away(const Session&, const Command&, resp::Arguments) const {
    return {};
  }
  // The error for clients if the cluster can never elect a leader; otherwise empty.
  virtual std::string why_cannot_elect() const { return {}; }
  // Of the messages that wait to be sent to other members.
  virtual size_t queued_link_bytes() const { return 0; }

  // --- Events of RecordLog, RecordApplier and DiskWriter.
  virtual void log_persisted(storage::Position durable, const storage::HardState& saved) = 0;
  // True if no other node has the records above `kept`.
  virtual bool log_tail_lost(storage::Position kept) = 0;
  virtual void digest_reached(storage::Lsn lsn, storage::Digest digest) = 0;
  virtual void command_applied(const storage::RecordView& record) = 0;
  virtual void orphans_saved(const std::string& path) = 0;

  // --- Other events.
  // Tells the cluster what this node's clocks show. Returns the cluster's time of day.
  virtual int64_t read_clocks(int64_t monotonic_us, int64_t wall_us) = 0;
  virtual void tick() = 0;
  virtual bool tick_wanted() const = 0;
  virtual void end_turn() = 0;
  virtual void options_changed() = 0;
  virtual void session_closed(Session& session) = 0;
  // See ShutDown::MayStop.
  virtual bool may_stop(bool patient) = 0;
};

// What the parts of the engine hold of the cluster. They are made before it, so they must not call
// it in their constructors.
struct ClusterHandle {
  ClusterInterface* operator->() const { return implementation; }

  ClusterStatus status;
  ClusterInterface* implementation = nullptr;
};

}  // namespace kvorum::server
