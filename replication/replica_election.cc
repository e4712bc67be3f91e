// Elections: pre-vote, votes, stickiness, early campaigns, doubtful voters, the target of a
// transfer.
#include <algorithm>
#include <utility>

#include "replication/replica.h"

namespace kvorum::replication {

using storage::InstanceId;
using storage::kNobody;
using storage::Lsn;
using storage::NodeId;
using storage::Position;

namespace {

constexpr Position kUnknownClaim{storage::Term::max(), storage::Lsn::max()};

// If many terms in a row end without a leader, the votes may take longer than the timeout. Only a
// leader could raise that option, so each further term lasts longer.
int64_t timeout_factor(storage::Term term, Position last) {
  constexpr uint64_t kUsualTerms = 5, kMaxFactor = 10;
  const uint64_t failed = term.value() - std::min(term, last.term).value();
  return static_cast<int64_t>(std::min(1 + failed - std::min(failed, kUsualTerms), kMaxFactor));
}

}  // namespace

bool Replica::may_lead() const { return (is_voter() || still_needed()) && may_campaign_; }

bool Replica::may_stand() const {
  if (!may_lead()) return false;
  // The only voter need not wait after its start, unless the membership that says so is not
  // committed: then the others may still use the one before, and the lease of their leader may
  // count on a heartbeat that this node acknowledged before it stopped.
  return (only_voter() && membership_committed()) || !waits_after_start();
}

// The uncommitted record of this node's removal is in its log, and perhaps in no other. Then nobody
// else can win an election, so this node still campaigns, though its own vote does not count
// (4.2.2, figure 4.6).
bool Replica::still_needed() const {
  return !learner_ && memberships_.size() > 1 && !membership_committed() &&
         memberships_[memberships_.size() - 2].membership.is_voter(id_);
}

// This node may have acknowledged records after `last` and lost them, and they may be committed
// because of that (docs/internals/replication.md, Doubtful voters).
bool Replica::in_doubt_about(Position last) const {
  return claim_unknown_ || (claim_ != Position() && last < claim_);
}

bool Replica::may_waive_doubt() const {
  if (!cut_by_damage_) return true;
  return !only_voter() && known_membership_ != Lsn{0} && membership_lsn() >= known_membership_;
}

// Whether the candidate asks every voter that may still have what this node has lost. Damage may
// have taken a membership from this log, so this node itself may not know them all. The candidate
// does, if its committed membership is not older than the newest that was ever in this log. See
// docs/internals/replication.md, Doubtful voters.
bool Replica::knows_voters(const Message& request) const {
  if (may_waive_doubt()) return true;
  return known_membership_ != Lsn{0} && request.membership_lsn >= known_membership_;
}

VoterState Replica::voter_state() const {
  const bool peers_know_voters =
      known_membership_ != Lsn{0} && peer_committed_.lsn >= known_membership_;
  return {.instance = instance_,
          .voter = is_bound(newest_membership(), id_, instance_),
          .last = log_.last(),
          .claim = claim_,
          .claim_unknown = claim_unknown_,
          .waives_doubt = may_waive_doubt() || (peers_know_voters && !only_voter())};
}

std::optional<BlockingVoters> Replica::blocking_voters(VoterStates others) const {
  // The log may have lost the memberships that added other voters, who can still elect.
  const bool lost_membership = known_membership_ == Lsn{0} || membership_lsn() < known_membership_;
  if (cut_by_damage_ && lost_membership && newest_membership().voter_count() == 1)
    return std::nullopt;
  others[id_] = voter_state();
  const Membership* earlier =
      peer_committed_.lsn >= membership_lsn() ? nullptr : earlier_membership();
  return find_blocking_voters(newest_membership(), earlier, others);
}

// By its own log this node is a learner. But the record that made it a voter may be lost, or not
// have arrived yet, so a newer committed membership of the candidate counts as well.
bool Replica::is_voter_for(const Message& request) const {
  if (!learner_) return true;
  if (request.membership == nullptr || request.membership_lsn <= membership_lsn()) return false;
  const Member* self = request.membership->find(id_);
  return self != nullptr && self->voter && self->instance == instance_;
}

// A node that has heard from a leader within an election timeout ignores vote requests (6.4, 9.6
// and 4.2.3), and so does a leader that a majority answers. The lease counts on that, even if this
// node has reached a higher term since.
bool Replica::sticks_to_leader() const {
  if (leading()) return quorum_heard();
  return now_us_ - leader_heard_us_ < election_timeout_us();
}

// Before it stopped, this node may have acknowledged a heartbeat, and a leader's lease may count on
// that.
bool Replica::waits_after_start() const {
  return !newborn_ && now_us_ - start_us_ < election_timeout_us();
}

void Replica::tick_election() {
  if (only_voter() && role_ == Role::kFollower && leader_ == kNobody && may_stand()) {
    begin_pre_vote();  // there is no other voter to disturb
    return;
  }
  const int64_t factor = leader_ == kNobody ? timeout_factor(term(), log_.last()) : 1;
  if (now_us_ - timer_us_ < factor * timeout_us_) return tick_early_campaign();
  // A vote counts once it is synced. If that takes longer than the timeout, a new term would only
  // begin the wait again, for ever.
  if (leader_ == kNobody && saved_ < hard_) return restart_election_timer();
  step_down();
  restart_election_timer();
  if (may_stand()) begin_pre_vote();
}

// Nobody campaigns within T of hearing the leader: a candidate votes for itself, and the lease may
// rely on it not voting. The random timer stays as the fallback, moved to between 1.5 T and 2 T.
void Replica::connection_ended(NodeId from) {
  if (from != leader_ || role_ != Role::kFollower || early_timeout_us_.has_value() || !may_lead())
    return;
  if (is_witness(id_)) return;
  const auto before = std::ranges::count_if(
      data_voters(membership()), [this](NodeId voter) { return voter < id_ && voter != leader_; });
  const int64_t earliest_us = std::max(election_timeout_us(), now_us_ - timer_us_);
  early_timeout_us_ = earliest_us + before * stagger_us();
  timeout_us_ += (2 * election_timeout_us() - timeout_us_) / 2;
}

// A voter that has heard the leader a little later ignores the request, so it is asked again. It
// may have had one more heartbeat than this node.
void Replica::tick_early_campaign() {
  if (early_timeout_us_.has_value() && now_us_ - timer_us_ >= *early_timeout_us_) {
    early_timeout_us_.reset();
    if (!may_stand()) return;
    begin_pre_vote();
  } else {
    const bool due = campaigns_early() && now_us_ >= ask_again_us_;
    if (!due || now_us_ - attempt_ > 2 * heartbeat_us()) return;
    request_votes(true, false, false);
  }
  ask_again_us_ = now_us_ + stagger_us() / 2;
}

// This node has granted the pre-vote. If both went on, they might split the vote, which costs a
// whole timeout. Of two that ask each other, the one with the newer log goes on, or else a data
// node before a witness, or else the lower id.
void Replica::give_way_to(const Message& request) {
  early_timeout_us_.reset();
  const bool comes_first =
      request.position > log_.last() ||
      std::pair(is_witness(request.from), request.from) < std::pair(is_witness(id_), id_);
  if (role_ == Role::kPreCandidate && comes_first) step_down();
}

void Replica::begin_pre_vote() {
  step_down();
  role_ = Role::kPreCandidate;
  attempt_ = std::max(now_us_, attempt_ + 1);
  ask_again_us_ = 0;
  const bool doubt = in_doubt_about(log_.last());
  answers_[id_] = {.granted = !doubt, .doubt = doubt && may_waive_doubt(), .last = log_.last()};
  request_votes(true, false, false);
  count_pre_votes();
}

void Replica::begin_election(bool transfer, bool everyone) {
  step_down();
  enter_term(hard_.term.next(), id_);
  role_ = Role::kCandidate;
  attempt_ = everyone ? attempt_ : std::max(now_us_, attempt_ + 1);
  everyone_ = everyone;
  restart_election_timer();
  request_votes(false, transfer, everyone);
}

// The voters in force, and while their membership is not committed those of the one before. Voters
// that it removes have no vote, but may have been needed to commit earlier records:
// all_logs_shown() needs their answer to the pre-vote.
std::set<NodeId> Replica::possible_voters() const {
  const std::vector<NodeId> voters = membership().voters();
  std::set<NodeId> possible(voters.begin(), voters.end());
  if (const Membership* earlier = earlier_membership()) {
    const std::vector<NodeId> before = earlier->voters();
    possible.insert(before.begin(), before.end());
  }
  return possible;
}

void Replica::request_votes(bool pre_vote, bool transfer, bool everyone) {
  for (const NodeId voter : possible_voters()) {
    if (voter == id_ || (!pre_vote && !membership().is_voter(voter))) continue;
    if (answers_.contains(voter)) continue;
    Message request;
    request.kind = MessageKind::kVoteRequest;
    request.to = voter;
    request.term = pre_vote ? term().next() : term();
    request.position = log_.last();
    request.sent_us = attempt_;
    request.pre_vote = pre_vote;
    request.transfer = transfer;
    request.everyone = everyone;
    send(std::move(request));
  }
}

void Replica::step_vote_request(const Message& message) {
  if (message.transfer && message.term > term()) note_transfer(message.from);
  // A leader that asks for votes is no longer the leader: nothing protects it.
  const bool of_leader = message.from == leader_ && !leading();
  if (!message.transfer && !of_leader && sticks_to_leader()) return;
  if (!message.pre_vote && message.term > term()) become_follower(message.term, kNobody);
  const bool current = message.pre_vote ? message.term > term() : message.term == term();
  const bool free = message.pre_vote || hard_.voted_for == kNobody ||
                    hard_.voted_for == message.from;        // one vote per term: 3.4
  const bool up_to_date = message.position >= log_.last();  // 3.6.1
  // A leader that hands over has given up the lease that the wait after a start protects.
  const bool waits = waits_after_start() && !message.transfer;
  const bool willing = current && free && up_to_date && !waits && is_voter_for(message);
  const Attempt attempt{message.from, message.sent_us};
  const bool everyone = message.everyone && attempt == doubted_attempt_;
  const bool doubt = in_doubt_about(message.position) && !everyone;
  Message reply;
  reply.kind = MessageKind::kVoteReply;
  reply.to = message.from;
  reply.granted = willing && !doubt;
  reply.term = reply.granted ? message.term : term();
  reply.position = log_.last();
  reply.sent_us = message.sent_us;
  reply.pre_vote = message.pre_vote;
  reply.time_us = told_time_us(now_us_);
  if (willing && doubt && knows_voters(message)) {
    reply.claim = claim_unknown_ ? kUnknownClaim : claim_;
    if (message.pre_vote) doubted_attempt_ = attempt;
  }
  if (reply.granted && message.pre_vote) give_way_to(message);
  if (reply.granted && !message.pre_vote) {
    hard_.voted_for = message.from;
    restart_election_timer();
  }
  send(std::move(reply));
  campaign_for_newer_log(message);
}

void Replica::step_vote_reply(const Message& message, const InstanceId& instance) {
  const bool of_my_next_term = message.pre_vote && message.granted;
  if (!of_my_next_term && message.term > term()) return become_follower(message.term, kNobody);
  if (message.sent_us != attempt_) return;
  const Membership* earlier = message.pre_vote ? earlier_membership() : nullptr;
  const bool was_bound = earlier != nullptr && is_bound(*earlier, message.from, instance);
  if (!was_bound && !is_bound(membership(), message.from, instance)) return;
  time_.hear(message.from, message.sent_us, message.wall_us);
  if (message.time_us != 0) time_.remember(message.time_us);
  if (message.pre_vote && role_ == Role::kPreCandidate) {
    const bool granted = message.granted && message.term == term().next();
    const bool doubt = !message.granted && message.claim != Position();
    answers_[message.from] = {.granted = granted, .doubt = doubt, .last = message.position};
    count_pre_votes();
  } else if (!message.pre_vote && role_ == Role::kCandidate) {
    if (!message.granted || message.term != term()) return;
    votes_.insert(message.from);
    count_votes();
  }
}

void Replica::count_pre_votes() {
  size_t granted = 0;
  for (const NodeId voter : membership().voters()) {
    const auto answer = answers_.find(voter);
    if (answer != answers_.end() && answer->second.granted) ++granted;
  }
  if (granted >= majority()) {
    begin_election(false, false);
  } else if (all_logs_shown()) {
    begin_election(false, true);
  }
}

// Every voter that may have a committed record has answered the pre-vote, and none has a newer log
// than this node.
bool Replica::all_logs_shown() const {
  const std::set<NodeId> voters = possible_voters();
  return std::all_of(voters.begin(), voters.end(), [this](NodeId voter) {
    const auto answer = answers_.find(voter);
    return answer != answers_.end() && (answer->second.granted || answer->second.doubt) &&
           answer->second.last <= log_.last();
  });
}

// This node's own vote counts as soon as it is on disk.
void Replica::count_votes() {
  const bool own_vote_saved = saved_ == storage::HardState{term(), id_};
  if (own_vote_saved && (everyone_ || !in_doubt_about(log_.last()))) votes_.insert(id_);
  size_t granted = 0;
  for (const NodeId voter : membership().voters()) granted += votes_.contains(voter) ? 1 : 0;
  if (granted >= majority()) become_leader();
}

// 3.10. Only the current leader can hand over. A late message of an earlier term was dropped
// before.
void Replica::step_timeout_now(const Message& message) {
  if (role_ != Role::kFollower || message.from != leader_ || leader_ == kNobody) return;
  // No wait after a restart here: that leader has given up its lease, so it does not matter what
  // this node acknowledged before.
  if (may_lead() && !is_witness(id_)) begin_election(true, false);
}

}  // namespace kvorum::replication
