// What all roles share: inputs, the Ready, terms, the log's end, the membership in force.
#include "replication/replica.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace kvorum::replication {

using storage::HardState;
using storage::InstanceId;
using storage::kNobody;
using storage::Lsn;
using storage::NodeId;
using storage::Position;
using storage::Term;

namespace {

// Steele, Lea and Flood, "Fast splittable pseudorandom number generators". Good enough to keep
// candidates apart, and it gives the same numbers on every platform.
uint64_t next_random(uint64_t& state) {
  uint64_t value = state += 0x9e3779b97f4a7c15;
  value = (value ^ value >> 30) * 0xbf58476d1ce4e5b9;
  value = (value ^ value >> 27) * 0x94d049bb133111eb;
  return value ^ value >> 31;
}

}  // namespace

Replica::Replica(ReplicaStart start)
    : id_(start.id),
      instance_(start.instance),
      newborn_(start.newborn),
      commit_news_delay_us_(start.commit_news_delay_us),
      learner_(start.learner),
      lease_based_reads_(start.lease_based_reads),
      random_(start.seed ^ uint64_t{start.id.value()} << 48),
      read_us_(start.now_us),
      now_us_(start.now_us),
      start_us_(start.now_us),
      time_(start.log_time_us),
      hard_(start.hard_state),
      saved_(start.hard_state),
      log_(std::move(start.log)),
      durable_(log_.last()),
      claim_(start.claim),
      claim_unknown_(start.claim_unknown),
      cut_by_damage_(start.cut_by_damage),
      known_membership_(start.known_membership),
      handed_out_hard_(start.hard_state),
      handed_out_term_(start.hard_state.term) {
  CHECK(id_ != kNobody);
  // A snapshot can reach the disk before the term in which it came. This node has not voted in that
  // term: a vote is saved before it is sent.
  if (hard_.term < log_.last().term) hard_ = {log_.last().term, kNobody};
  if (start.earlier_membership) {
    memberships_.push_back({start.earlier_membership_lsn, std::move(*start.earlier_membership)});
  }
  memberships_.push_back({start.membership_lsn, std::move(start.membership)});
  // A damaged log may end before the commit position that was stored.
  const Lsn committed = std::clamp(start.commit.lsn, log_.base().lsn, log_.last().lsn);
  handed_out_commit_ = commit_ = {*log_.term_at(committed), committed};
  forget_old_memberships();
  if (is_another_instance()) learner_ = true;
  adopt_election_timeout();
}

void Replica::read_clocks(int64_t now_us, int64_t wall_us) {
  read_us_ = std::max(read_us_, now_us);
  wall_us_ = wall_us;
  time_.read_clocks(read_us_, wall_us);
  if (leading()) time_.correct(membership(), is_voter() ? id_ : kNobody, election_timeout_us());
}

int64_t Replica::clock_ahead_us(NodeId member) const {
  if (!time_.known()) return 0;
  if (member == id_) return time_.wall_ahead_us();
  const auto progress = progress_.find(member);
  const bool heard = progress != progress_.end() && progress->second.active;
  return heard ? time_.wall_ahead_us(member) : 0;
}

void Replica::tick() {
  now_us_ = std::max(now_us_, read_us_);  // confirm_leadership() may have run ahead of the clock
  if (leading()) tick_leader();
  if (!leading()) tick_election();
}

void Replica::overslept(int64_t us, bool heard) {
  timer_us_ += us;
  leader_heard_us_ += us;
  // After so long a pause the others have elected another leader, unless they were paused too or
  // have no vote.
  if (!heard && us >= 2 * election_timeout_us() && !only_voter()) return;
  for (auto& [id, progress] : progress_) progress.heard_us += us;
}

void Replica::step(const Message& message, const InstanceId& instance) {
  if (message.from == id_ || message.from == kNobody || has_last_copy_) return;
  if (message.kind == MessageKind::kVoteRequest) return step_vote_request(message);
  if (message.kind == MessageKind::kVoteReply) return step_vote_reply(message, instance);
  if (message.term > term()) become_follower(message.term, kNobody);  // 3.3
  if (message.term < term()) {
    // A deposed leader has to learn the new term. So has a current one that this node cannot
    // follow, as its own term is higher.
    if (message.kind == MessageKind::kAppend) reject(message);
    return;
  }
  switch (message.kind) {
    case MessageKind::kAppend:
      return step_append(message);
    case MessageKind::kAck:
      return leading() ? step_ack(message, instance) : note_peers_sync(message, instance);
    case MessageKind::kCountable:
      return step_countable(message, instance);
    case MessageKind::kReject:
      return step_reject(message, instance);
    case MessageKind::kTimeoutNow:
      return step_timeout_now(message);
    case MessageKind::kVoteRequest:
    case MessageKind::kVoteReply:
      return;
  }
}

void Replica::heard_from_leader(NodeId from, Term term) {
  if (term != this->term() || from != leader_ || leading()) return;
  leader_heard_us_ = now_us_;
  restart_election_timer();
}

void Replica::persisted(Position durable, const HardState& saved) {
  CHECK(saved <= hard_) << "saved what was never promised";
  saved_ = std::max(saved_, saved);
  // A record that is no longer in the log was cut off while it was being written.
  if (durable.lsn > durable_.lsn && log_.contains(durable)) {
    durable_ = durable;
    countable_due_ |= leading() && awaits_countable();
  }
  if (role_ == Role::kCandidate) count_votes();
  if (leading()) {
    advance_commit();
    hand_over_as_caretaker();
  } else if (leader_ != kNobody && durable_match().lsn > acknowledged_) {
    acknowledge();
    count_commit();
  }
  review_doubt();
}

void Replica::lost_tail(Position kept) {
  CHECK(log_.contains(kept)) << "kept a record that is not in the log";
  // A candidate's votes were for the longer log, so it steps down. A leader without other members
  // goes on in its term: nobody else can have any of the lost records, unless the record that made
  // it the only member is one of them.
  const bool alone = leading() && membership().members.size() == 1 && membership_lsn() <= kept.lsn;
  if (role_ != Role::kFollower && !alone) step_down();
  matched_ = std::min(matched_, kept.lsn);
  acknowledged_ = std::min(acknowledged_, kept.lsn);
  if (commit_.lsn > kept.lsn) handed_out_commit_ = commit_ = kept;
  cut_log(kept.lsn);
}

void Replica::installed(Position cut, const Membership& membership, Lsn membership_lsn,
                        bool log_kept) {
  CHECK(!leading()) << "a leader needs no snapshot";
  if (role_ != Role::kFollower) step_down();
  if (!log_kept) {
    log_ = TermIndex(cut);
    durable_ = cut;
    matched_ = acknowledged_ = std::min(matched_, cut.lsn);
    memberships_ = {{membership_lsn, membership}};
    membership_has_changed();
  }
  CHECK(log_.contains(cut)) << "kept a log that does not have the snapshot's cut";
  if (durable_.lsn < cut.lsn) durable_ = cut;
  commit_to(cut.lsn);
  if (leader_ != kNobody) acknowledge();
  review_doubt();
}

void Replica::note_committed(const Membership& membership, Lsn lsn) {
  if (lsn > peer_committed_.lsn) peer_committed_ = {lsn, membership};
  if (election_timeout_us() != adopted_timeout_us_) adopt_election_timeout();
}

void Replica::compacted(Lsn base) {
  const Lsn first = std::min(base, commit_.lsn);
  if (first <= log_.base().lsn) return;
  log_.compact(first);
  for (auto& [id, progress] : progress_) {
    if (progress.next <= log_.base().lsn) probe(progress, progress.next);
  }
}

void Replica::step_down() { become_follower(term(), kNobody); }

void Replica::set_may_campaign(bool may) {
  may_campaign_ = may;
  if (!may && (role_ == Role::kPreCandidate || role_ == Role::kCandidate)) step_down();
}

bool Replica::has_ready() const {
  const bool sends = !ready_.send_now.empty() || !ready_.send_after_save.empty();
  const bool cuts = ready_.truncate.has_value() || !ready_.append.empty();
  const bool role =
      role_ != handed_out_role_ || term() != handed_out_term_ || leader_ != handed_out_leader_;
  return sends || cuts || role || ready_.membership_changed || heartbeat_wanted_ ||
         commit_news_due() || countable_due_ || hard_ != handed_out_hard_ ||
         commit_ != handed_out_commit_;
}

Ready Replica::ready() {
  if (heartbeat_wanted_) send_heartbeats();
  if (commit_news_due()) send_commit_news();
  if (countable_due_) send_countable();
  if (hard_ != handed_out_hard_) ready_.save = hard_;
  if (commit_ != handed_out_commit_) ready_.commit = commit_;
  ready_.role_changed =
      role_ != handed_out_role_ || term() != handed_out_term_ || leader_ != handed_out_leader_;
  handed_out_hard_ = hard_;
  handed_out_commit_ = commit_;
  handed_out_role_ = role_;
  handed_out_term_ = term();
  handed_out_leader_ = leader_;
  return std::exchange(ready_, {});
}

std::vector<Message> Replica::signs_of_life(int64_t now_us, int64_t wall_us) const {
  std::vector<Message> signs;
  if (hard_ != saved_) return signs;  // no message may name a term that is not on disk
  if (leading()) {
    for (const auto& [id, progress] : progress_)
      signs.push_back(empty_append(id, progress, now_us));
  } else if (leader_ != kNobody) {
    signs.push_back(acknowledgement());
  }
  for (Message& sign : signs) {
    sign.from = id_;
    sign.wall_us = leading() ? told_time_us(now_us) : wall_us;
  }
  return signs;
}

// A message that promises something (a vote, a term) waits in the queue that is sent when the
// promise is on disk.
void Replica::send(Message message) {
  message.from = id_;
  message.wall_us = message.kind == MessageKind::kAppend ? told_time_us(now_us_) : wall_us_;
  // These may have been on their way for long, or answer an append that was. A clock reading in
  // them says little.
  if (message.in_order || message.kind == MessageKind::kReject) message.wall_us = 0;
  auto& queue = hard_ == saved_ ? ready_.send_now : ready_.send_after_save;
  queue.push_back(std::move(message));
}

// The cluster's time of day, as others are told it; 0: not known.
int64_t Replica::told_time_us(int64_t now_us) const {
  return time_.known() ? time_.announced_at(now_us) : 0;
}

void Replica::enter_term(Term term, NodeId vote) {
  CHECK_GT(term, hard_.term);
  hard_ = {term, vote};
  matched_ = acknowledged_ = leader_commit_ = Lsn{0};
  leader_sent_us_ = 0;
  counting_ = {};
}

void Replica::become_follower(Term term, NodeId leader) {
  if (leading()) {
    restart_election_timer();
    time_.stop_leading();
  }
  if (term > hard_.term) enter_term(term, kNobody);
  role_ = Role::kFollower;
  leader_ = leader;
  everyone_ = false;
  answers_.clear();
  votes_.clear();
  progress_.clear();
  heartbeat_wanted_ = commit_news_wanted_ = countable_due_ = read_round_to_few_ = false;
  unasked_read_us_ = 0;
  read_round_us_ = kLongAgo;
  transfer_to_ = kNobody;
}

void Replica::restart_election_timer() {
  const int64_t timeout_us = election_timeout_us();
  timer_us_ = now_us_;
  early_timeout_us_.reset();
  timeout_us_ =
      timeout_us + static_cast<int64_t>(next_random(random_) % static_cast<uint64_t>(timeout_us));
  if (is_witness(id_)) timeout_us_ += timeout_us;  // after all data nodes
}

bool Replica::only_voter() const { return is_voter() && membership().voter_count() == 1; }

bool Replica::is_bound(const Membership& membership, NodeId id, const InstanceId& instance) {
  const Member* member = membership.find(id);
  if (member == nullptr || !member->voter) return false;
  return member->instance == instance || member->instance == InstanceId{};
}

// The membership binds this node's id to another data directory.
bool Replica::is_another_instance() const {
  const Member* self = membership().find(id_);
  if (self == nullptr || instance_ == InstanceId{} || self->instance == InstanceId{}) return false;
  return self->instance != instance_;
}

void Replica::cut_log(Lsn kept) {
  CHECK_GE(kept, commit_.lsn) << "a committed record is never cut off";
  log_.truncate(kept);
  if (durable_.lsn > kept) durable_ = log_.last();
  bool restored = false;
  while (memberships_.size() > 1 && memberships_.back().lsn > kept) {  // 4.1
    memberships_.pop_back();
    restored = true;
  }
  if (restored) membership_has_changed();
}

void Replica::enter_membership(Lsn lsn, const Membership& membership) {
  memberships_.push_back({lsn, membership});  // in force from now on, committed or not: 4.1
  membership_has_changed();
}

void Replica::membership_has_changed() {
  ready_.membership_changed = true;
  if (instance_ != InstanceId{}) learner_ = is_another_instance();
  const bool campaigns = role_ == Role::kPreCandidate || role_ == Role::kCandidate;
  if (campaigns && !is_voter() && !still_needed()) step_down();
  if (leading()) follow_membership();
  if (election_timeout_us() != adopted_timeout_us_) adopt_election_timeout();
}

// A timer that was drawn from a shorter timeout would let this node campaign during the lease. And
// a leader must not judge the silence between the old heartbeats by a shorter one.
void Replica::adopt_election_timeout() {
  adopted_timeout_us_ = election_timeout_us();
  restart_election_timer();
  if (!leading()) return;
  timeout_changed_at_ = membership_lsn();
  heartbeat_wanted_ = true;
  for (auto& [id, progress] : progress_) {
    if (progress.active) progress.heard_us = now_us_;
  }
}

// Terms never fall along a log. So a record that is not after the commit position, and not in this
// log, can never be committed.
std::optional<bool> Replica::committed(Position record) const {
  if (record > commit_ || record.lsn < log_.base().lsn) return std::nullopt;
  return log_.contains(record);
}

void Replica::commit_to(Lsn lsn) {
  if (lsn <= commit_.lsn) return;
  CHECK_LE(lsn, log_.last().lsn) << "committed what the log does not have";
  commit_ = {*log_.term_at(lsn), lsn};
  forget_old_memberships();
}

// The first one left is the newest that is committed.
void Replica::forget_old_memberships() {
  while (memberships_.size() > 1 && memberships_[1].lsn <= commit_.lsn) {
    memberships_.erase(memberships_.begin());
  }
}

// Doubt ends when this disk has a log that a leader vouches for, up to what may have been lost
// (docs/internals/replication.md, Doubtful voters).
void Replica::review_doubt() {
  if (!doubtful()) return;
  const Position known = leading() ? durable_ : durable_match();
  if (claim_unknown_) {
    const Lsn leader_commit = leading() ? commit_.lsn : leader_commit_;
    const bool settled = log_.term_at(leader_commit) == term();
    if (!settled || known.lsn < leader_commit) return;
  }
  if (known < claim_) return;
  claim_ = {};
  claim_unknown_ = false;
  cut_by_damage_ = false;
}

}  // namespace kvorum::replication
