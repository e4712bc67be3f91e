// One member of a Raft group as a pure state machine: inputs in, a Ready out. No I/O, no clock, no
// thread, no records. The same seed and inputs always give the same outputs. Section numbers are
// those of Ongaro's dissertation "Consensus: Bridging Theory and Practice".
// docs/internals/replication.md is the contract of the protocol.
//
// The driver gives inputs, then takes ready() and does, in this order: cut and append the log,
// save the hard state, send what may be sent now, and send the rest when everything that was
// appended or saved up to then is on disk; then it calls persisted(). Records themselves never
// enter: the replica knows where terms begin (TermIndex), the driver has the bytes.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "replication/cannot_elect.h"
#include "replication/cluster_time.h"
#include "replication/membership.h"
#include "replication/message.h"
#include "replication/term_index.h"
#include "storage/disk/types.h"

namespace kvorum::replication {

// From this round trip on, saving one is worth more messages.
inline constexpr int64_t kFarRoundUs = 500;

enum class Role : uint8_t { kFollower, kPreCandidate, kCandidate, kLeader };

struct ReplicaStart {
  storage::NodeId id{0};
  uint64_t seed = 0;
  int64_t now_us = 0;  // monotonic: CLOCK_BOOTTIME or virtual
  storage::HardState hard_state;
  TermIndex log;             // of the records on disk
  storage::Position commit;  // the newest commit position that was stored
  Membership membership;     // in force at the end of the log
  storage::Lsn membership_lsn{0};
  // The membership before that one: in force again if the record at membership_lsn is cut off.
  std::optional<Membership> earlier_membership;
  storage::Lsn earlier_membership_lsn{0};
  // The cluster is just being created, so this node cannot have promised a vote or a lease before.
  // Else it grants no vote for one election timeout after the start (docs/internals/replication.md,
  // Terms and elections).
  bool newborn = false;
  // This node may have acknowledged records up to here and lost them
  // (docs/internals/replication.md, Doubtful voters). It votes, for itself too, only for a log that
  // reaches this. Zeros: not doubtful. `claim_unknown`: nobody knows how far, so it votes only when
  // every voter has answered.
  storage::Position claim;
  bool claim_unknown = false;
  // The records were lost by damage, so a membership may be among them. `known_membership` is the
  // newest one that was ever in this log; 0: not known.
  bool cut_by_damage = false;
  storage::Lsn known_membership{0};
  // This node is no member, or the membership binds its id to another instance (data directory). It
  // follows, counts in no quorum, and never campaigns.
  bool learner = false;
  // The instance of this node's data directory. Each new membership is compared with it: one that
  // binds the id to this instance ends `learner`, one that binds it to another begins it. Zeros:
  // not known, only `learner` counts.
  storage::InstanceId instance{};
  // How long a new commit index waits for an append that can carry it, and a round for reads waits
  // for the voters that were asked first.
  int64_t commit_news_delay_us = 0;
  bool lease_based_reads = false;  // see set_lease_based_reads()
  // The time of day that the log's newest record carries, in Unix µs; 0: none.
  int64_t log_time_us = 0;
};

// What the leader knows about another member.
struct Progress {
  enum class State : uint8_t {
    kProbe,      // one message at a time until the logs are known to match
    kReplicate,  // a window of messages is under way
    kSnapshot,   // its log ends before ours begins: it needs a snapshot, or is getting one
  };
  State state = State::kProbe;
  storage::Position match;    // newest record that is durable there and matches ours
  storage::Lsn synced{0};     // up to `match`: what is synced there, whatever its fsync policy
  storage::Lsn next{1};       // next record to send
  size_t inflight_bytes = 0;  // of the records that are sent and not yet acknowledged
  int64_t heard_us = 0;       // when its last message was received
  int64_t since_us = 0;       // when this leader began to send to it
  int64_t acked_sent_us = 0;  // newest of our clock readings that it has sent back
  int64_t shortest_round_us = INT64_MAX;  // from an append to its answer
  bool active = false;                    // heard from within an election timeout
  // It is a voter and, as far as is known, the instance that the membership binds it to. Else it
  // gets the records all the same, but counts in no quorum.
  bool counts = false;

  // Bookkeeping.
  std::optional<storage::InstanceId> instance;  // of its last message
  struct Append {
    storage::Lsn last{0};
    size_t bytes = 0;
  };
  std::deque<Append> inflight;  // oldest first
  int64_t shipped_us = 0;       // when the window began to fill, moved, or was last asked about
  int64_t probed_us = 0;        // when it last went back to `next`: see probe()
  int64_t asked_us = 0;         // when it was first asked what of that has arrived; 0: not yet
  int64_t match_sent_us = 0;    // newest of our clock readings in the acks that confirmed `match`
  storage::Lsn commit_told{0};  // newest commit index that it was told
};

// Whether a voter could take leadership over within moments.
enum class Readiness : uint8_t {
  kReady,
  kAway,    // not heard from, needs a snapshot, is a witness, or is no voter
  kBehind,  // it lacks many committed records
};

// Records the leader may ship to a follower now.
struct Shipment {
  storage::Position previous;  // the record before the first one
  storage::Lsn first{0};
  storage::Lsn last{0};  // newest that is in the log; the driver sends as many as it likes
};

struct Ready {
  // Follower: cut the log after this position first. Never below commit.
  std::optional<storage::Position> truncate;
  // Follower: then append these; they point into the message that was stepped.
  std::span<const storage::RecordView> append;
  // Save this before sending anything of send_after_save; always synced.
  std::optional<storage::HardState> save;
  std::vector<Message> send_now;
  std::vector<Message> send_after_save;  // votes, campaigns: promises
  // The commit moved to here. The records are in the log, though perhaps not on this disk yet.
  std::optional<storage::Position> commit;
  // Role, term or leader changed; the accessors have the new values. The driver of a new leader
  // first applies the whole log, then proposes a no-op record of the leader's term.
  bool role_changed = false;
  // The membership in force changed (appended, or restored by a truncation).
  bool membership_changed = false;
};

class Replica {
 public:
  explicit Replica(ReplicaStart start);

  // --- Inputs.
  // The readings of the monotonic and the wall clock (Unix time). Call it before each tick, and
  // whenever time() has to be up to date.
  void read_clocks(int64_t now_us, int64_t wall_us);
  // Time passes, up to the last read_clocks(). Call it at least every heartbeat, and before the
  // other inputs of a turn of the loop: these happen at this time.
  void tick();
  // The loop has not run for `us`, and what the others sent meanwhile is still unread. So this time
  // does not count as their silence: elections begin later, and a leader does not step down, unless
  // the others must have elected a new one by now. No lease gets longer. `heard`: signs_of_life()
  // were sent all the while, so the others still follow. Call it before the tick that ends the
  // pause.
  void overslept(int64_t us, bool heard = false);
  // A message from a member, or from a node that wants to become one. `instance` is the sender's,
  // as proven by its connection: votes and acks count only from the instance to which the
  // membership binds the id. A learner's acks move its Progress, but count in no quorum. What a
  // node sent before a restart must not be given after what it has sent since (a new HELLO ends its
  // old connection). REQUIRES: the Ready of an earlier append with records was taken; `message`
  // lives until the Ready of this one is done.
  void step(const Message& message, const storage::InstanceId& instance);
  // Part of a long append from the leader of `term` has arrived. It restarts the election timer,
  // but does not count for the lease.
  void heard_from_leader(storage::NodeId from, storage::Term term);
  // A follower says that its answer waits for its disk. A new leader then waits longer for the
  // first one, which needs the new term synced. It does not count for the lease.
  void heard_alive(storage::NodeId from);
  // The leader of `term` has said, outside an append, that its log is committed up to here.
  void learn_commit(storage::Term term, storage::Lsn commit);
  // The connection on which this node's messages came has ended. If it is the leader, it has
  // probably died: unless it is heard again, the voters campaign early, in the order of their ids
  // (docs/internals/replication.md, When the leader dies). None does so within T of hearing it.
  void connection_ended(storage::NodeId from);
  // The leader has appended records of its term, and its log now ends at `last`. One call may stand
  // for many records. `membership`: the newest of them is this membership. It differs from the one
  // in force by at most one voter. To bind a voter's id to another instance takes two steps: first
  // it loses its vote. REQUIRES: leading; with a membership: settled(), and the one in force is
  // committed.
  void propose(storage::Position last, const Membership* membership = nullptr);
  // The log up to `durable` and the hard state `saved` are on disk. Ignored for records that have
  // been cut off since.
  void persisted(storage::Position durable, const storage::HardState& saved);
  // Follower: acknowledges once more, without waiting for the next heartbeat.
  void repeat_ack() {
    if (!leading() && leader_ != storage::kNobody) acknowledge();
  }
  // The disk is full, and all records after `kept` were cut off this node's log. For leaders and
  // followers; a leader steps down, unless it is the only member. If other nodes have the lost
  // records, these may still be committed. commit() falls back to `kept` if it was beyond.
  void lost_tail(storage::Position kept);
  // A snapshot that ends at `cut` has been installed. The log begins anew there, or was kept if it
  // contains the cut (`log_kept`).
  void installed(storage::Position cut, const Membership& membership, storage::Lsn membership_lsn,
                 bool log_kept);
  // A peer says that this membership is committed. Its options apply until the log has caught up:
  // with an older, shorter timeout this node would campaign between two heartbeats.
  void note_committed(const Membership& membership, storage::Lsn lsn);
  // See TermIndex::remember.
  void remember_terms(std::span<const storage::Position> ends) { log_.remember(ends); }
  // The log's records up to `base` were deleted: their terms are no longer needed. Not beyond
  // commit().
  void compacted(storage::Lsn base);

  // --- Sending records (leader).
  // What the follower should get next; nullopt: nothing now (`window_bytes` are in flight, nothing
  // is new, a probe is not answered yet, or it needs a snapshot).
  std::optional<Shipment> shipment(storage::NodeId follower, size_t window_bytes) const;
  // The append for the shipment's records up to `last`, which then count as sent. The driver adds
  // the records, which take `bytes`.
  Message append_message(storage::NodeId follower, const Shipment& shipment, storage::Lsn last,
                         size_t bytes);
  // The shipment's records are no longer in the log. The follower is in state kSnapshot until
  // snapshot_done(), even if its connection is lost.
  void need_snapshot(storage::NodeId follower);
  // The follower has installed a snapshot that ends at `cut` (true), or has failed to (false).
  // Probes its log, or stays in kSnapshot if our log begins too late by now.
  void snapshot_done(storage::NodeId follower, bool installed, storage::Position cut);
  // The connection to it was lost, and perhaps the messages in flight.
  void link_lost(storage::NodeId follower);

  // --- A commit that followers count too (docs/internals/replication.md, Answering ahead).
  // Leader: whether that would let this follower know of a commit much earlier.
  bool may_allow_counting(storage::NodeId follower) const;
  // Lets the voters count up to this record. REQUIRES: may_allow_counting() for one of them.
  void allow_counting(storage::Lsn through);
  // The newest record that was countable in this term; 0: none.
  storage::Lsn countable() const { return counting_.through; }
  // Leader: the newest record whose client may have its answer. That can be ahead of the commit, so
  // whatever has to cover all answered writes asks this.
  storage::Lsn newest_answered() const { return std::max(commit_.lsn, counting_.through); }
  // Follower: an upper bound on what this node has counted in that term, also before a restart.
  // nullopt: it does not know.
  std::optional<storage::Lsn> counted(storage::Term term) const;
  // Like committed(), but also for a record of this term that has not arrived yet.
  bool has_heard_commit(storage::Position record) const;

  // --- Leadership transfer.
  // Sends TimeoutNow to `to` once it has the whole log. False if this node is not leading, or `to`
  // is no other data voter. The target has an election timeout to catch up, and one more to
  // campaign.
  bool transfer(storage::NodeId to);
  // True if a recent transfer to `to`, by any leader, has not made it the leader. The back-off
  // doubles with each failure.
  bool transfer_failed_lately(storage::NodeId to) const;
  Readiness readiness(storage::NodeId follower) const;
  // Of the voters that are ready and not in `except`, the best by priority, then by log. Those to
  // which a transfer has failed lately come last, and take turns. 0: nobody.
  storage::NodeId successor(const std::set<storage::NodeId>& except = {}) const;
  bool transferring() const { return transfer_to_ != storage::NodeId{0}; }
  // TimeoutNow has been sent in the current transfer.
  bool transfer_announced() const { return transferring() && !timeout_now_due_; }
  // While this is set, TimeoutNow waits as it does for a target that lacks records, and a leader
  // whose removal is committed does not step down. Otherwise such a leader steps down here or in
  // tick(), once a Ready has reported the commit of its whole log; so it must stop proposing.
  void hold_transfer(bool held);
  // Sends TimeoutNow though the target has not caught up. It can only win if it has all committed
  // records; uncommitted ones that it lacks are lost.
  void hurry_transfer();
  // Stays leader, unless TimeoutNow has been sent and the target wins the election.
  void abort_transfer() { transfer_to_ = storage::NodeId{0}; }
  // Becomes a follower without a leader, as when its keyspace differs from the majority's or its
  // disk is stuck.
  void step_down();
  // Whether this node may campaign: not while its keyspace differs or it is shutting down. It still
  // votes.
  void set_may_campaign(bool may);
  // successor() prefers the lowest replica-priority, but 0 least of all.
  void set_priority(storage::NodeId member, uint32_t priority) { priorities_[member] = priority; }
  uint32_t priority(storage::NodeId member) const;
  // Larger for the member that had better lead.
  int64_t preference(storage::NodeId member) const;

  // --- Witnesses (docs/internals/witness.md). No vote or commit depends on who is one.
  // The set includes this node if it is one. A witness that is elected hands over as soon as it
  // can.
  void set_witnesses(std::set<storage::NodeId> witnesses);
  bool is_witness(storage::NodeId node) const { return witnesses_.contains(node); }
  bool has_witness() const;                        // among the members in force
  std::vector<storage::NodeId> witnesses() const;  // among the members in force
  // The voters of `membership` that are not witnesses.
  std::vector<storage::NodeId> data_voters(const Membership& membership) const;

  // --- Out.
  bool has_ready() const;
  Ready ready();

  // --- State.
  Role role() const { return role_; }
  bool leading() const { return role() == Role::kLeader; }
  // Its pre-vote was begun by connection_ended(), not by the random timer.
  bool campaigns_early() const { return role() == Role::kPreCandidate && ask_again_us_ != 0; }
  // Leader with a committed record of its own term: reads are safe, and the membership may change
  // (3.6.2, 4).
  bool settled() const { return leading() && commit_.term == hard_.term; }
  storage::Term term() const { return hard_.term; }
  storage::NodeId id() const { return id_; }
  storage::NodeId leader() const { return leader_; }  // 0: unknown
  storage::HardState hard_state() const { return hard_; }
  storage::Position commit() const { return commit_; }
  // Follower: its log has all that the leader has called committed so far.
  bool has_leaders_commit() const {
    return commit_.term == term() && commit_.lsn >= leader_commit_;
  }
  // Whether this record of any leader is committed: false if another one was committed in its
  // place. nullopt: not known yet, or not any more.
  std::optional<bool> committed(storage::Position record) const;
  const TermIndex& log() const { return log_; }
  storage::Position durable() const { return durable_; }  // on this node
  const Membership& membership() const { return memberships_.back().membership; }
  // Like membership() and committed_membership(), unless note_committed() was given a newer one.
  const Membership& newest_membership() const { return newer_of(memberships_.back()); }
  const Membership& newest_committed_membership() const { return newer_of(memberships_.front()); }
  int64_t heartbeat_us() const { return int64_t{newest_membership().heartbeat_ms} * 1000; }
  int64_t election_timeout_us() const {
    return int64_t{newest_membership().election_timeout_ms} * 1000;
  }
  // The version that a leader may write: that of the newest membership known to be committed.
  uint32_t version() const {
    const auto& newest = membership_committed() ? memberships_.back() : memberships_.front();
    return newest.membership.version;
  }
  storage::Lsn membership_lsn() const { return memberships_.back().lsn; }
  bool is_voter() const { return !learner_ && membership().is_voter(id_); }
  // The membership in force is committed, as far as is known here.
  bool membership_committed() const { return membership_lsn() <= commit_.lsn; }
  // The newest committed membership.
  const Membership& committed_membership() const { return memberships_.front().membership; }
  storage::Lsn committed_membership_lsn() const { return memberships_.front().lsn; }
  // The membership before the one in force, while that is not committed: it may come back. Else
  // null.
  const Membership* earlier_membership() const {
    const size_t count = memberships_.size();
    return membership_committed() || count < 2 ? nullptr : &memberships_[count - 2].membership;
  }
  // A leader's log lacks records that this node knows to be committed: other nodes have lost them
  // without noticing. From then on no message is taken, and the driver has to stop.
  bool has_last_copy() const { return has_last_copy_; }
  bool doubtful() const { return claim_unknown_ || claim_ != storage::Position(); }
  // Whether doubt may be ignored once every voter has answered. Not if damage took records of the
  // only voter: nobody else has them. And not if it may have taken a membership: then this node
  // does not know who all the voters are.
  bool may_waive_doubt() const;
  VoterState voter_state() const;
  // See find_blocking_voters(). `others`: the states of the peers that have no leader either.
  std::optional<BlockingVoters> blocking_voters(VoterStates others) const;
  // Leader only. Ordered by id, without this node.
  const std::map<storage::NodeId, Progress>& progress() const { return progress_; }
  // The newest position that at least `voters` voters have on disk, this node included. Zeros if it
  // is not leading, or if there are fewer voters. REQUIRES: voters >= 1.
  storage::Position durable_on(size_t voters) const;
  // Voters heard from within an election timeout, this node included.
  size_t reachable_voters() const;
  // Voters that a new leader has not heard from yet. After an election timeout there are none.
  size_t awaited_voters() const;
  // Leader: when a majority of the voters was last heard from. This node itself counts as heard
  // now.
  int64_t majority_heard_us() const { return newest_of_majority(&Progress::heard_us); }
  // A read may be answered if the clock showed at most this when the leader executed it. With a
  // lease: the newest send time that a majority has acknowledged, plus 0.8 × the election timeout
  // (6.4.1). Without one (TimeoutNow was sent in this term, or leases are switched off): that send
  // time itself (read index, 6.4). A read that was covered once stays covered for the rest of the
  // term. INT64_MIN while not leading or not settled().
  int64_t reads_until_us() const;
  // The same as if leases were on. It holds only while this node's clock runs.
  int64_t leads_until_us() const;
  // The lease covers a read at this clock reading: no other node has to be asked.
  bool lease_covers(int64_t read_us) const { return has_lease() && reads_until_us() >= read_us; }
  // A majority has answered within the length of a lease, whether or not reads rely on one.
  bool hears_majority() const { return majority_acked_us() >= now_us_ - lease_length_us(); }
  // Leases are unsafe where this node's clock may stand still while the others' go on, as in a
  // virtual machine that is suspended. Without them reads depend on no clock.
  void set_lease_based_reads(bool lease_based);
  // The cluster's time of day at the last read_clocks().
  const ClusterTime& time() const { return time_; }
  // The leader of `term` has seen this time of day. A follower whose time lags catches up. One that
  // still has the time of an earlier leader may also be ahead.
  void learn_time(storage::Term term, int64_t time_us) {
    if (term != this->term() || leading() || !time_.known()) return;
    std::exchange(term_of_time_, term) == term ? time_.remember(time_us) : time_.follow(time_us);
  }
  void announce_time(int64_t time_us) { time_.announce(time_us); }
  // How far the member's wall clock is ahead of the cluster's time; 0 if not known.
  int64_t clock_ahead_us(storage::NodeId member) const;
  // Some follower does not know the commit index yet. The first tick after commit_news_delay_us_
  // makes the next Ready tell it.
  bool commit_news_pending() const;
  // Tells the commit index with the next Ready, without that delay: somebody waits for it.
  void tell_commit() { commit_news_since_us_ = kLongAgo; }
  // What to send to the others during long work in which nothing may change here
  // (base/long_work.h), so that they do not take this node for dead: a leader's heartbeats, or a
  // follower's last ack once more. The lease counts from `now_us`, the clock at sending, as with
  // any heartbeat.
  std::vector<Message> signs_of_life(int64_t now_us, int64_t wall_us) const;
  // For a read at this clock reading that the lease does not cover. The read may be answered when
  // reads_until_us() reaches the value returned.
  int64_t confirm_leadership(int64_t read_us);
  // Call it at the end of each turn: sends one round of heartbeats for all reads that wait.
  void send_read_round();
  // That round may have to go to more voters, after commit_news_delay_us_.
  bool read_round_pending() const { return read_round_to_few_; }
  // Leader: while both this node and that one were in this term, no later leader can have been
  // elected.
  bool is_majority_with(storage::NodeId follower, const storage::InstanceId& instance) const;

 private:
  // The membership that was in force from `lsn` on.
  struct MembershipVersion {
    storage::Lsn lsn{0};
    Membership membership;
  };
  // A voter's answer to a pre-vote.
  struct Answer {
    bool granted = false;
    bool doubt = false;  // refused only because of its doubt
    storage::Position last;
  };
  struct Attempt {
    storage::NodeId candidate{0};
    int64_t number = 0;
    bool operator==(const Attempt&) const = default;
  };
  // For the target of a transfer, until that node is heard as a leader.
  struct TransferBackoff {
    int64_t last_us = 0;  // of the newest transfer
    int doublings = 0;
  };
  struct Counting {
    storage::Lsn through{0};
    // At a follower.
    std::optional<storage::Lsn> at_start;  // the first `through` of this process
    storage::Lsn counted{0};
    struct Sync {
      storage::InstanceId instance{};
      storage::Lsn durable{0};
    };
    std::map<storage::NodeId, Sync> syncs;  // of the other voters
  };
  static constexpr int64_t kLongAgo = std::numeric_limits<int64_t>::min() / 2;

  // --- replica.cc: what all roles share.
  size_t majority() const { return membership().voter_count() / 2 + 1; }
  const Membership& newer_of(const MembershipVersion& own) const {
    // A deposed leader must not stretch its lease by a later leader's timeout.
    const bool behind =
        !leading() && peer_committed_.lsn > own.lsn && peer_committed_.lsn > commit_.lsn;
    return behind ? peer_committed_.membership : own.membership;
  }
  bool only_voter() const;
  // The membership has `id` as a voter, bound to this instance or to none yet.
  bool is_bound(storage::NodeId id, const storage::InstanceId& instance) const {
    return is_bound(membership(), id, instance);
  }
  static bool is_bound(const Membership& membership, storage::NodeId id,
                       const storage::InstanceId& instance);
  bool is_another_instance() const;
  void send(Message message);
  int64_t told_time_us(int64_t now_us) const;
  void become_follower(storage::Term term, storage::NodeId leader);
  void enter_term(storage::Term term, storage::NodeId vote);
  void restart_election_timer();
  void cut_log(storage::Lsn kept);
  void forget_old_memberships();
  void enter_membership(storage::Lsn lsn, const Membership& membership);
  void membership_has_changed();
  void adopt_election_timeout();
  void commit_to(storage::Lsn lsn);
  void review_doubt();

  // --- replica_election.cc
  bool may_lead() const;
  bool may_stand() const;
  bool still_needed() const;
  bool in_doubt_about(storage::Position last) const;
  bool knows_voters(const Message& request) const;
  bool is_voter_for(const Message& request) const;
  bool sticks_to_leader() const;
  bool waits_after_start() const;
  void tick_election();
  // Between the early campaigns of two voters.
  int64_t stagger_us() const { return election_timeout_us() / 16; }
  void tick_early_campaign();
  void give_way_to(const Message& request);
  void begin_pre_vote();
  void begin_election(bool transfer, bool everyone);
  void request_votes(bool pre_vote, bool transfer, bool everyone);
  void step_vote_request(const Message& message);
  void step_vote_reply(const Message& message, const storage::InstanceId& instance);
  std::set<storage::NodeId> possible_voters() const;
  void count_pre_votes();
  bool all_logs_shown() const;
  void count_votes();
  void step_timeout_now(const Message& message);

  // --- replica_follower.cc
  void step_append(const Message& message);
  static bool is_well_formed(const Message& message);
  bool contradicts_commit(const Message& message) const;
  bool matches(storage::Position position) const;
  void follow(const Message& message);
  bool accept_records(const Message& message);
  Message acknowledgement() const;
  void acknowledge();
  void reject(const Message& message);
  storage::Position durable_match() const;

  // --- replica_leader.cc
  void become_leader();
  void tick_leader();
  void follow_membership();
  Progress new_progress(storage::NodeId follower) const;
  Progress* progress_of(storage::NodeId follower);
  void probe(Progress& progress, storage::Lsn next);
  void heard_of(Progress& progress, const Message& message, const storage::InstanceId& instance);
  void step_ack(const Message& message, const storage::InstanceId& instance);
  void step_reject(const Message& message, const storage::InstanceId& instance);
  bool show_contradiction(const Message& answer, const Progress& progress);
  void send_heartbeats();
  void want_commit_news();
  bool commit_news_due() const;
  bool lacks_commit_news(const Progress& progress) const;
  void send_commit_news();
  Message empty_append(storage::NodeId follower, const Progress& progress, int64_t sent_us) const;
  void send_empty_append(storage::NodeId follower, Progress& progress, int64_t sent_us);
  void ask_what_has_arrived();
  void advance_commit();
  bool may_step_down_after_removal() const;
  void step_down_after_removal();

  // --- replica_counting.cc
  bool awaits_countable() const { return counting_.through > commit_.lsn; }
  void send_countable();
  void step_countable(const Message& message, const storage::InstanceId& instance);
  void note_peers_sync(const Message& message, const storage::InstanceId& instance);
  void tell_other_voters(Message ack);
  void count_commit();

  // --- replica_lease.cc: check-quorum, lease, handing over.
  bool quorum_heard() const { return now_us_ - majority_heard_us() < election_timeout_us(); }
  int64_t newest_of_majority(int64_t Progress::*clock, storage::Position having = {}) const;
  // The newest of our clock readings that a majority has sent back; this node itself counts as now.
  int64_t majority_acked_us() const { return newest_of_majority(&Progress::acked_sent_us); }
  bool has_lease() const { return lease_based_reads_ && !timeout_now_sent_; }
  int64_t lease_length_us() const { return election_timeout_us() * 8 / 10; }
  int64_t lease_us() const;
  absl::InlinedVector<storage::NodeId, 8> near_voters() const;
  void note_transfer(storage::NodeId to);
  void continue_transfer();
  void announce_transfer();
  void send_timeout_now(storage::NodeId to);

  // --- replica_witness.cc
  void campaign_for_newer_log(const Message& request);
  void hand_over_as_caretaker();

  const storage::NodeId id_;
  const storage::InstanceId instance_;
  const bool newborn_;
  const int64_t commit_news_delay_us_;
  bool learner_;
  bool lease_based_reads_;
  storage::Term term_of_time_{0};  // of the leader whose time of day this node has taken last
  bool may_campaign_ = true;
  std::map<storage::NodeId, uint32_t> priorities_;
  std::set<storage::NodeId> witnesses_;
  std::map<storage::NodeId, TransferBackoff> backoffs_;
  bool has_last_copy_ = false;
  uint64_t random_;

  int64_t read_us_;  // the monotonic clock at the last read_clocks()
  int64_t now_us_;   // the same at the last tick; confirm_leadership() may run ahead
  const int64_t start_us_;
  int64_t wall_us_ = 0;  // 0: not known
  ClusterTime time_;
  int64_t timer_us_ = 0;                // when the election timer was started
  int64_t timeout_us_ = 0;              // how long it runs: random in [T, 2T), for a witness T more
  int64_t adopted_timeout_us_ = 0;      // T
  storage::Lsn timeout_changed_at_{0};  // the record by which this leader has last changed T
  // After connection_ended(): how long after timer_us_ this node campaigns early.
  std::optional<int64_t> early_timeout_us_;
  // Of a leader of any term: the lease of a deposed one still counts on it.
  int64_t leader_heard_us_ = kLongAgo;

  Role role_ = Role::kFollower;
  storage::NodeId leader_{0};
  storage::HardState hard_;   // current
  storage::HardState saved_;  // on disk
  TermIndex log_;
  storage::Position durable_;
  storage::Position commit_;
  std::vector<MembershipVersion> memberships_;  // the newest committed one, and those after it
  MembershipVersion peer_committed_;            // see note_committed()
  storage::Position claim_;
  bool claim_unknown_;
  bool cut_by_damage_;
  const storage::Lsn known_membership_;

  // Candidate, or about to be.
  int64_t attempt_ = 0;  // identifies the attempt: the clock when it began, never the same twice
  int64_t ask_again_us_ = 0;  // when an early pre-vote is repeated; 0: it is an ordinary one
  bool everyone_ = false;
  std::map<storage::NodeId, Answer> answers_;
  std::set<storage::NodeId> votes_;
  // The last attempt whose pre-vote this node refused only because of doubt. Only that one may ask
  // for a real vote with `everyone`, which overrides the doubt.
  Attempt doubted_attempt_;

  Counting counting_;  // in this term

  // Follower, in this term.
  storage::Lsn matched_{0};        // newest record known to match the leader's log
  storage::Lsn acknowledged_{0};   // newest record acknowledged
  storage::Lsn leader_commit_{0};  // newest commit index that the leader has told
  int64_t leader_sent_us_ = 0;     // newest clock reading that the leader has sent

  // Leader, in this term.
  std::map<storage::NodeId, Progress> progress_;
  int64_t heartbeat_sent_us_ = 0;
  int64_t newest_sent_us_ = 0;  // of all appends; those after a read get a larger one
  bool heartbeat_wanted_ = false;
  int64_t unasked_read_us_ = 0;  // the newest confirm_leadership() that no round covers; 0: none
  int64_t read_round_us_ = kLongAgo;  // when the newest round for reads was sent
  bool read_round_to_few_ = false;    // it is unanswered, and has gone only to a bare majority
  bool commit_news_wanted_ = false;
  bool countable_due_ = false;
  int64_t commit_news_since_us_ = 0;
  storage::NodeId transfer_to_{0};
  int64_t transfer_since_us_ = 0, transfer_until_us_ = 0;
  bool transfer_held_ = false;
  bool timeout_now_due_ = false;   // not sent yet in this transfer
  bool timeout_now_sent_ = false;  // in this term
  int64_t last_lease_us_ = 0;      // how far the lease reached when it was given up

  // For the next Ready.
  Ready ready_;
  storage::HardState handed_out_hard_;
  storage::Position handed_out_commit_;
  Role handed_out_role_ = Role::kFollower;
  storage::Term handed_out_term_{0};
  storage::NodeId handed_out_leader_{0};
};

}  // namespace kvorum::replication
