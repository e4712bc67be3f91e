// Leading: what each follower has, what it gets next, what is committed.
#include <algorithm>
#include <functional>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "replication/replica.h"

namespace kvorum::replication {

using storage::InstanceId;
using storage::Lsn;
using storage::NodeId;
using storage::Position;

namespace {

bool same_voter(const Member& a, const Member& b) {
  const bool either_unbound = a.instance == InstanceId{} || b.instance == InstanceId{};
  return a.id == b.id && (a.instance == b.instance || either_unbound);
}

size_t voters_missing(const Membership& from, const Membership& in) {
  size_t missing = 0;
  for (const Member& member : from.members) {
    if (!member.voter) continue;
    const Member* other = in.find(member.id);
    if (other == nullptr || !other->voter || !same_voter(member, *other)) ++missing;
  }
  return missing;
}

}  // namespace

void Replica::become_leader() {
  role_ = Role::kLeader;
  leader_ = id_;
  time_.lead(now_us_ + election_timeout_us());
  // A known time is corrected when the clocks are next read, where a region can overrule them.
  if (!time_.known()) {
    time_.correct(membership(), is_voter() ? id_ : NodeId{0}, election_timeout_us());
  }
  for (const Member& member : membership().members) {
    if (member.id == id_) continue;
    Progress progress = new_progress(member.id);
    progress.active = votes_.contains(member.id);
    progress_.emplace(member.id, std::move(progress));
  }
  answers_.clear();
  votes_.clear();
  timeout_now_sent_ = false;
  last_lease_us_ = kLongAgo;
  timeout_changed_at_ = Lsn{0};
  heartbeat_wanted_ = true;
}

Progress Replica::new_progress(NodeId follower) const {
  Progress progress;
  progress.next = log_.last().lsn.next();
  progress.heard_us = progress.since_us = now_us_;
  progress.acked_sent_us = kLongAgo;
  progress.counts = membership().is_voter(follower);
  return progress;
}

Progress* Replica::progress_of(NodeId follower) {
  const auto found = progress_.find(follower);
  return found == progress_.end() ? nullptr : &found->second;
}

void Replica::heard_alive(NodeId from) {
  constexpr int64_t kMostTimeouts = 10;  // or a stuck disk would keep a leader that commits nothing
  Progress* const progress = leading() ? progress_of(from) : nullptr;
  if (progress != nullptr && progress->acked_sent_us == kLongAgo &&
      now_us_ - progress->since_us < kMostTimeouts * election_timeout_us()) {
    progress->heard_us = now_us_;
  }
}

void Replica::tick_leader() {
  for (auto& [id, progress] : progress_) {
    if (now_us_ - progress.heard_us >= election_timeout_us()) progress.active = false;
  }
  // 6.2: without a majority it steps down. A new leader has an election timeout to hear from them.
  if (!quorum_heard()) return step_down();
  if (may_step_down_after_removal()) return step_down_after_removal();
  if (now_us_ >= transfer_until_us_) abort_transfer();
  hand_over_as_caretaker();
  if (now_us_ - heartbeat_sent_us_ < heartbeat_us()) return;
  send_heartbeats();
  // A caretaker's target may have been unable to campaign for a moment, as after a snapshot.
  if (is_witness(id_) && transfer_announced()) send_timeout_now(transfer_to_);
}

void Replica::propose(Position last, const Membership* membership) {
  CHECK(leading()) << "only a leader appends";
  CHECK_EQ(last.term, term());
  log_.append(last);
  if (membership == nullptr) return;
  CHECK(settled()) << "a membership before a record of the term is committed";
  CHECK(membership_committed()) << "two memberships under way";  // 4.1
  const Membership& current = this->membership();
  CHECK_GE(membership->version, current.version) << "the version falls";
  CHECK_LE(voters_missing(current, *membership) + voters_missing(*membership, current), size_t{1})
      << "more than one voter changes";
  enter_membership(last.lsn, *membership);
}

void Replica::follow_membership() {
  std::erase_if(progress_, [this](const auto& entry) { return !membership().find(entry.first); });
  for (const Member& member : membership().members) {
    if (member.id == id_) continue;
    const auto [entry, added] = progress_.try_emplace(member.id, new_progress(member.id));
    Progress& progress = entry->second;
    progress.counts = progress.instance ? is_bound(member.id, *progress.instance) : member.voter;
  }
  if (!membership().is_voter(transfer_to_)) transfer_to_ = NodeId{0};
}

// --- Shipping.

std::optional<Shipment> Replica::shipment(NodeId follower, size_t window_bytes) const {
  const auto found = progress_.find(follower);
  if (found == progress_.end()) return std::nullopt;
  const Progress& progress = found->second;
  if (progress.state == Progress::State::kSnapshot) return std::nullopt;
  if (progress.next > log_.last().lsn) return std::nullopt;
  const bool probing = progress.state == Progress::State::kProbe;
  if (!progress.inflight.empty() && (probing || progress.inflight_bytes >= window_bytes)) {
    return std::nullopt;
  }
  const Lsn before = progress.next.previous();
  return Shipment{{*log_.term_at(before), before}, progress.next, log_.last().lsn};
}

Message Replica::append_message(NodeId follower, const Shipment& shipment, Lsn last, size_t bytes) {
  Progress* progress = progress_of(follower);
  CHECK(progress != nullptr && progress->state != Progress::State::kSnapshot);
  CHECK(shipment.first == progress->next && shipment.first <= last && last <= log_.last().lsn);
  if (progress->inflight.empty()) progress->shipped_us = now_us_;
  progress->inflight.push_back({last, bytes});
  progress->inflight_bytes += bytes;
  if (progress->state == Progress::State::kReplicate) progress->next = last.next();
  progress->commit_told = std::max(progress->commit_told, std::min(commit_.lsn, last));
  newest_sent_us_ = now_us_;
  Message message;
  message.kind = MessageKind::kAppend;
  message.from = id_;
  message.to = follower;
  message.term = term();
  message.position = shipment.previous;
  message.commit = commit_.lsn;
  message.sent_us = now_us_;
  message.wall_us = told_time_us(now_us_);
  return message;
}

void Replica::need_snapshot(NodeId follower) {
  Progress* progress = progress_of(follower);
  if (progress == nullptr) return;
  probe(*progress, progress->next);
  progress->state = Progress::State::kSnapshot;
}

void Replica::snapshot_done(NodeId follower, bool installed, Position cut) {
  Progress* progress = progress_of(follower);
  if (progress == nullptr || progress->state != Progress::State::kSnapshot) return;
  const Lsn known = installed ? std::max(progress->match.lsn, cut.lsn) : progress->match.lsn;
  probe(*progress, std::min(known, log_.last().lsn).next());
}

void Replica::link_lost(NodeId follower) {
  Progress* progress = progress_of(follower);
  if (progress == nullptr || progress->state == Progress::State::kSnapshot) return;
  const bool matched = progress->state == Progress::State::kReplicate;
  probe(*progress, matched ? progress->match.lsn.next() : progress->next);
}

// Goes back to one message at a time, from `next` on, until the follower says that the record
// before it matches.
void Replica::probe(Progress& progress, Lsn next) {
  progress.next = next;
  progress.inflight.clear();
  progress.inflight_bytes = 0;
  progress.probed_us = now_us_;
  progress.asked_us = 0;
  progress.commit_told = Lsn{0};
  const bool reachable = next > log_.base().lsn;  // the term before it is known
  progress.state = reachable ? Progress::State::kProbe : Progress::State::kSnapshot;
}

// --- Answers.

void Replica::heard_of(Progress& progress, const Message& message, const InstanceId& instance) {
  if (progress.instance && *progress.instance != instance) {
    // Another data directory under the same id: nothing is known of what it has.
    const Lsn next = progress.next;
    progress = new_progress(message.from);
    probe(progress, next);
  }
  progress.instance = instance;
  progress.counts = is_bound(message.from, instance);
  progress.heard_us = now_us_;
  progress.active = true;
  if (message.sent_us != 0 && message.sent_us <= now_us_) {
    progress.acked_sent_us = std::max(progress.acked_sent_us, message.sent_us);
    progress.shortest_round_us = std::min(progress.shortest_round_us, now_us_ - message.sent_us);
  }
  if (progress.counts) time_.hear(message.from, message.sent_us, message.wall_us);
}

void Replica::step_ack(const Message& message, const InstanceId& instance) {
  Progress* progress = progress_of(message.from);
  if (progress == nullptr) return;
  heard_of(*progress, message, instance);
  if (show_contradiction(message, *progress)) return;
  const Position durable = message.position;
  if (durable.lsn >= log_.base().lsn && !log_.contains(durable)) return;  // it is not in this log
  if (durable.lsn < progress->match.lsn) return;                          // late or repeated
  progress->match_sent_us = std::max(progress->match_sent_us, message.sent_us);
  if (durable.lsn > progress->match.lsn) {
    progress->shipped_us = now_us_;
    progress->asked_us = 0;
  }
  progress->match = durable;
  progress->synced = std::max(progress->synced, std::min(durable.lsn, message.synced));
  auto& inflight = progress->inflight;
  for (; !inflight.empty() && inflight.front().last <= durable.lsn; inflight.pop_front()) {
    progress->inflight_bytes -= inflight.front().bytes;
  }
  const bool probe_matches = durable.lsn.next() >= progress->next;
  if (progress->state == Progress::State::kProbe && probe_matches) {
    progress->state = Progress::State::kReplicate;
    if (!inflight.empty()) progress->next = inflight.back().last.next();  // these will match too
  }
  progress->next = std::max(progress->next, durable.lsn.next());
  want_commit_news();
  continue_transfer();
  advance_commit();
  hand_over_as_caretaker();
}

void Replica::step_reject(const Message& message, const InstanceId& instance) {
  Progress* progress = progress_of(message.from);
  if (progress == nullptr) return;
  // After a lost message the follower rejects all that follow. The first rejection has started a
  // new probe; those of messages that were sent before it say nothing new.
  const bool late = message.sent_us < progress->probed_us;
  heard_of(*progress, message, instance);
  if (late || progress->state == Progress::State::kSnapshot) return;
  // No record after `common` is in both logs.
  const Lsn common = log_.newest_up_to(message.position.term, message.position.lsn).lsn;
  const bool newer_than_ack = message.sent_us > progress->match_sent_us;
  if (common < progress->match.lsn && newer_than_ack) {
    progress->match = {};  // it has lost records that it had acknowledged
    progress->synced = Lsn{0};
  } else {
    if (message.position.lsn < progress->match.lsn) return;
    const bool probing = progress->state == Progress::State::kProbe;
    // A rejection that leads no further back is late or repeated, unless it answers
    // ask_what_has_arrived().
    const bool asked = progress->asked_us != 0 && message.sent_us >= progress->asked_us;
    if (probing && !asked && common.next() >= progress->next) return;
  }
  probe(*progress, std::max(common, progress->match.lsn).next());
  if (progress->state == Progress::State::kSnapshot) show_contradiction(message, *progress);
}

// True if this log has a later term where the follower has an earlier one. If it knows that record
// to be committed, it has the last copy. It is shown the place, because a snapshot would replace
// its log without a comparison.
bool Replica::show_contradiction(const Message& answer, const Progress& progress) {
  if (answer.position.term == term()) return false;
  const Position later = log_.first_after(answer.position.term);
  if (later == Position() || later.lsn > answer.position.lsn) return false;
  Message append = empty_append(answer.from, progress, 0);
  append.position = later;
  send(std::move(append));
  return true;
}

// --- Heartbeats, and telling followers the commit index.

void Replica::send_empty_append(NodeId follower, Progress& progress, int64_t sent_us) {
  progress.commit_told = std::max(progress.commit_told, std::min(commit_.lsn, progress.match.lsn));
  send(empty_append(follower, progress, sent_us));
}

Message Replica::empty_append(NodeId follower, const Progress& progress, int64_t sent_us) const {
  Message message;
  message.kind = MessageKind::kAppend;
  message.to = follower;
  message.term = term();
  message.position = progress.match;  // always matches
  message.commit = commit_.lsn;       // even beyond the match: a doubtful follower has to reach it
  message.sent_us = sent_us;
  return message;
}

void Replica::send_heartbeats() {
  ask_what_has_arrived();
  heartbeat_wanted_ = false;
  unasked_read_us_ = 0;
  heartbeat_sent_us_ = newest_sent_us_ = now_us_;
  for (auto& [id, progress] : progress_) send_empty_append(id, progress, now_us_);
}

// Followers apply records, and show them to their clients, when they learn that these are
// committed. The next append tells them; if none leaves within commit_news_delay_us_, an append
// without records does.
void Replica::want_commit_news() {
  if (!commit_news_wanted_) commit_news_since_us_ = now_us_;
  commit_news_wanted_ = true;
}

bool Replica::commit_news_due() const {
  return commit_news_wanted_ && now_us_ - commit_news_since_us_ >= commit_news_delay_us_;
}

bool Replica::commit_news_pending() const {
  return commit_news_wanted_ &&
         std::any_of(progress_.begin(), progress_.end(),
                     [this](const auto& entry) { return lacks_commit_news(entry.second); });
}

bool Replica::lacks_commit_news(const Progress& progress) const {
  const bool appends_follow = progress.next <= log_.last().lsn || !progress.inflight.empty();
  const bool knows = std::min(commit_.lsn, progress.match.lsn) <= progress.commit_told;
  return progress.state == Progress::State::kReplicate && !appends_follow && !knows;
}

void Replica::send_commit_news() {
  commit_news_wanted_ = false;
  for (auto& [id, progress] : progress_) {
    if (lacks_commit_news(progress)) send_empty_append(id, progress, 0);
  }
}

// Silence is no reason to send records again: a long one takes seconds to receive and write, and
// sent twice it takes twice as long. Instead an append without records, sent after the others, asks
// what has arrived. A follower that has them acknowledges what is on disk; one that lacks them
// rejects the question, and then gets them again.
void Replica::ask_what_has_arrived() {
  for (auto& [id, progress] : progress_) {
    if (progress.inflight.empty()) continue;
    const bool probing = progress.state == Progress::State::kProbe;
    const int64_t patience_us = probing ? heartbeat_us() : election_timeout_us();
    if (now_us_ - progress.shipped_us < patience_us) continue;
    progress.shipped_us = now_us_;
    // The time of the first question: an answer may take longer than the interval between two
    // questions.
    if (progress.asked_us == 0) progress.asked_us = now_us_;
    Message question = empty_append(id, progress, now_us_);
    const Lsn last = progress.inflight.back().last;
    question.position = {*log_.term_at(last), last};
    question.in_order = true;
    send(std::move(question));
  }
}

// --- Commit.

Position Replica::durable_on(size_t voters) const {
  CHECK_GE(voters, size_t{1});
  absl::InlinedVector<Position, 8> positions;  // on the stack: asked for at every turn of the loop
  if (!leading()) return {};
  if (is_voter()) positions.push_back(durable_);
  for (const auto& [id, progress] : progress_) {
    if (progress.counts) positions.push_back(progress.match);
  }
  if (voters > positions.size()) return {};
  const auto nth = positions.begin() + static_cast<ptrdiff_t>(voters - 1);
  std::nth_element(positions.begin(), nth, positions.end(), std::greater<>());
  return *nth;
}

void Replica::advance_commit() {
  if (!leading()) return;
  // Counts nothing while the new membership is not on this disk. A crash might make all nodes
  // forget it, but not the records that it has committed; a leader elected by the old membership
  // could then lack them.
  if (durable_.lsn < membership_lsn()) return;
  const Position counted = durable_on(majority());
  if (counted.lsn <= commit_.lsn) return;
  if (counted.term != term()) return;    // 3.6.2: only by a later record of this term
  countable_due_ |= awaits_countable();  // a follower that lacks the records cannot count them
  commit_to(counted.lsn);
  want_commit_news();
  review_doubt();
}

// The driver must have had the last commit while this node still led: it answers the reads and
// writes that wait for that commit, and would otherwise undo their records first.
bool Replica::may_step_down_after_removal() const {
  return leading() && handed_out_commit_ == log_.last() && !transfer_held_ && !is_voter();
}

// 4.2.2: its own removal is committed, so this leader steps down. It tells the data voter that has
// most of the log to campaign at once, rather than after an election timeout.
void Replica::step_down_after_removal() {
  const auto can_lead = [this](const auto& row) {
    return row.second.counts && !is_witness(row.first);
  };
  const auto best = std::ranges::max_element(
      progress_, {}, [&](const auto& row) { return std::pair(can_lead(row), row.second.match); });
  if (best != progress_.end() && can_lead(*best)) send_timeout_now(best->first);
  step_down();
}

}  // namespace kvorum::replication
