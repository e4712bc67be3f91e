// What makes it safe to lead: check-quorum, the read lease, leadership transfer.
#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "replication/replica.h"

namespace kvorum::replication {

using storage::NodeId;

size_t Replica::reachable_voters() const {
  size_t reachable = is_voter() ? 1 : 0;
  for (const auto& [id, progress] : progress_) {
    if (progress.counts && progress.active) ++reachable;
  }
  return reachable;
}

size_t Replica::awaited_voters() const {
  size_t awaited = 0;
  for (const auto& [id, progress] : progress_) {
    const bool had_time = now_us_ - progress.heard_us >= election_timeout_us();
    if (!progress.active && progress.counts && !had_time) ++awaited;
  }
  return awaited;
}

// The newest time that `clock` has reached for a majority of the voters. This node itself counts as
// now, and a follower only if it has acknowledged the log up to `having`.
int64_t Replica::newest_of_majority(int64_t Progress::*clock, storage::Position having) const {
  absl::InlinedVector<int64_t, 8> times;  // on the stack: asked for at every turn of the loop
  if (is_voter()) times.push_back(now_us_);
  for (const auto& [id, progress] : progress_) {
    if (progress.counts && progress.match >= having) times.push_back(progress.*clock);
  }
  if (times.size() < majority()) return kLongAgo;
  const auto nth = times.begin() + static_cast<ptrdiff_t>(majority() - 1);
  std::nth_element(times.begin(), nth, times.end(), std::greater<>());
  return *nth;
}

// --- The lease: 6.4.1, counted from the time at which the heartbeat was sent.

// A follower sticks to its leader for the election timeout in its own log. That is certainly ours
// once it has a record of this term, and the one that has last changed the timeout.
int64_t Replica::lease_us() const {
  const int64_t promised_us =
      newest_of_majority(&Progress::acked_sent_us, {term(), timeout_changed_at_});
  return std::max(majority_acked_us(), promised_us + lease_length_us());
}

int64_t Replica::reads_until_us() const {
  constexpr int64_t kNever = std::numeric_limits<int64_t>::min();
  if (!settled() || majority_acked_us() == kLongAgo) return kNever;
  if (has_lease()) return lease_us();
  return std::max(majority_acked_us(), last_lease_us_);
}

int64_t Replica::leads_until_us() const {
  const int64_t confirmed_us = reads_until_us();
  return confirmed_us < kLongAgo || timeout_now_sent_ ? confirmed_us : lease_us();
}

void Replica::set_lease_based_reads(bool lease_based) {
  if (!lease_based && has_lease()) last_lease_us_ = std::min(reads_until_us(), now_us_);
  lease_based_reads_ = lease_based;
}

// An ack repeats the newest `sent_us` that has arrived. After this read that has to be larger than
// before it, even if the clock has stood still: only then does the ack show that the follower was
// asked after the read.
int64_t Replica::confirm_leadership(int64_t read_us) {
  now_us_ = std::max({now_us_, read_us, newest_sent_us_ + 1});
  if (leading()) unasked_read_us_ = now_us_;
  return now_us_;
}

// Between near nodes, messages cost more than waiting does. So one round is in flight at a time,
// and it goes only to as many voters as a majority needs. If one of them is late, all are asked. If
// that round is lost too, the next heartbeat serves the reads.
void Replica::send_read_round() {
  if (unasked_read_us_ == 0 && !read_round_to_few_) return;
  const int64_t acked_us = majority_acked_us();
  const bool in_flight = acked_us < read_round_us_;
  read_round_to_few_ &= in_flight;
  if (acked_us >= unasked_read_us_) unasked_read_us_ = 0;  // by the acks of records
  const bool late = read_round_to_few_ && now_us_ - read_round_us_ >= commit_news_delay_us_;
  if (unasked_read_us_ == 0 && !late) return;
  absl::InlinedVector<NodeId, 8> asked = near_voters();
  const bool near = asked.size() + 1 >= majority();
  if (near && in_flight && !late) return;
  read_round_to_few_ = near && !late && commit_news_delay_us_ != 0;
  unasked_read_us_ = 0;
  read_round_us_ = newest_sent_us_ = now_us_;
  if (read_round_to_few_) asked.resize(majority() - 1, storage::kNobody);
  for (auto& [id, progress] : progress_) {
    if (read_round_to_few_ ? std::ranges::contains(asked, id) : progress.counts)
      send_empty_append(id, progress, now_us_);
  }
}

// Those that have answered the newest message come first, and of these the fastest.
absl::InlinedVector<NodeId, 8> Replica::near_voters() const {
  absl::InlinedVector<NodeId, 8> near;
  for (const auto& [id, progress] : progress_) {
    if (progress.counts && progress.active && progress.shortest_round_us < kFarRoundUs)
      near.push_back(id);
  }
  std::ranges::sort(near, {}, [this](NodeId id) {
    const Progress& progress = progress_.at(id);
    return std::tuple(-progress.acked_sent_us, progress.heard_us, id);
  });
  return near;
}

// A later leader has all committed records, so it was elected by these voters or by those of a
// membership that differs by one. Each of their majorities has one of the two.
bool Replica::is_majority_with(NodeId follower, const storage::InstanceId& instance) const {
  if (!settled() || !membership_committed() || !is_voter()) return false;
  return majority() <= 2 && is_bound(follower, instance);
}

// --- Leadership transfer: 3.10.

Readiness Replica::readiness(NodeId follower) const {
  // A follower that lacks no more than this catches up before clients notice that their writes
  // wait.
  constexpr uint64_t kFewRecords = 10'000;
  const auto found = progress_.find(follower);
  if (found == progress_.end() || is_witness(follower)) return Readiness::kAway;
  const Progress& progress = found->second;
  const bool snapshot = progress.state == Progress::State::kSnapshot;
  if (!progress.counts || !progress.active || snapshot) return Readiness::kAway;
  // A new leader assumes that the others have its whole log, until one of them rejects an append.
  const bool probing = progress.state == Progress::State::kProbe;
  const uint64_t has = (probing ? progress.next.previous() : progress.match.lsn).value();
  return has + kFewRecords < commit_.lsn.value() ? Readiness::kBehind : Readiness::kReady;
}

uint32_t Replica::priority(NodeId member) const {
  constexpr uint32_t kDefaultPriority = 100;
  const auto known = priorities_.find(member);
  return known == priorities_.end() ? kDefaultPriority : known->second;
}

int64_t Replica::preference(NodeId member) const {
  return priority(member) == 0 ? INT64_MIN : -int64_t{priority(member)};
}

NodeId Replica::successor(const std::set<NodeId>& except) const {
  const auto rank = [this](const auto& row) {
    const bool failed = transfer_failed_lately(row.first);
    const int64_t failed_us = failed ? backoffs_.at(row.first).last_us : kLongAgo;
    return std::tuple(-failed_us, preference(row.first), row.second.match);
  };
  const std::pair<const NodeId, Progress>* best = nullptr;
  for (const auto& row : progress_) {
    if (except.contains(row.first) || readiness(row.first) != Readiness::kReady) continue;
    if (best == nullptr || rank(*best) < rank(row)) best = &row;
  }
  return best == nullptr ? NodeId{0} : best->first;
}

bool Replica::transfer_failed_lately(NodeId to) const {
  constexpr int64_t kMinBackoffUs = 10'000'000;
  const auto found = backoffs_.find(to);
  if (found == backoffs_.end()) return false;
  const int64_t backoff_us = std::max(kMinBackoffUs, 8 * election_timeout_us());
  return now_us_ - found->second.last_us < (backoff_us << found->second.doublings);
}

// A transfer counts as failed until its target is heard as a leader. A failure often costs an
// election, so the other voters note it too: one of them may lead next.
void Replica::note_transfer(NodeId to) {
  constexpr int kMaxDoublings = 6;
  const bool backoff_ended = backoffs_.contains(to) && !transfer_failed_lately(to);
  TransferBackoff& backoff = backoffs_[to];
  if (backoff_ended) backoff.doublings = std::min(backoff.doublings + 1, kMaxDoublings);
  backoff.last_us = now_us_;
}

bool Replica::transfer(NodeId to) {
  const Progress* target = leading() ? progress_of(to) : nullptr;
  if (target == nullptr || !target->counts || is_witness(to)) return false;
  note_transfer(to);
  transfer_to_ = to;
  transfer_since_us_ = now_us_;
  transfer_until_us_ = now_us_ + election_timeout_us();
  timeout_now_due_ = true;
  heartbeat_wanted_ |= !has_lease();
  continue_transfer();
  return true;
}

void Replica::hold_transfer(bool held) {
  const bool was_held = std::exchange(transfer_held_, held);
  if (may_step_down_after_removal()) return step_down_after_removal();
  if (was_held) continue_transfer();
}

void Replica::continue_transfer() {
  if (!transferring() || !timeout_now_due_ || transfer_held_) return;
  const Progress* target = progress_of(transfer_to_);
  if (target == nullptr || target->match.lsn != log_.last().lsn) return;
  // Without a lease, reads wait until a majority has answered. They get that answer before
  // leadership is handed over.
  if (!has_lease() && majority_acked_us() < transfer_since_us_) return;
  announce_transfer();
}

void Replica::hurry_transfer() {
  if (transferring() && timeout_now_due_) announce_transfer();
}

void Replica::announce_transfer() {
  timeout_now_due_ = false;
  // A write before the target has synced its new term would make it lose the election.
  transfer_until_us_ = now_us_ + election_timeout_us();
  send_timeout_now(transfer_to_);
}

void Replica::send_timeout_now(NodeId to) {
  // The target may become leader at once, as its voters do not wait for the lease to end. So the
  // lease ends now.
  if (has_lease()) last_lease_us_ = std::min(reads_until_us(), now_us_);
  timeout_now_sent_ = true;
  Message message;
  message.kind = MessageKind::kTimeoutNow;
  message.to = to;
  message.term = term();
  send(std::move(message));
}

}  // namespace kvorum::replication
