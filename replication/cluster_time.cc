#include "replication/cluster_time.h"

#include <algorithm>
#include <cstdlib>

#include "absl/container/inlined_vector.h"

namespace kvorum::replication {

using storage::NodeId;

namespace {

// Limits what a clock or a message can claim: a stamp has 48 bits for milliseconds.
constexpr int64_t kLatestUs = (int64_t{1} << 47) * 1000;

// A step back of more than this is not taken on the word of one heartbeat.
constexpr int64_t kLongStepUs = 500'000;

int64_t possible(int64_t unix_us) { return std::clamp<int64_t>(unix_us, 0, kLatestUs); }

}  // namespace

void ClusterTime::read_clocks(int64_t monotonic_us, int64_t wall_us) {
  monotonic_us_ = monotonic_us;
  wall_offset_us_ = possible(wall_us) - monotonic_us;
  if (!known_) offset_us_ = wall_offset_us_;
  announced_offset_us_.reset();
}

int64_t ClusterTime::wall_ahead_us(NodeId voter) const {
  const auto heard = readings_.find(voter);
  if (heard == readings_.end()) return 0;
  const int64_t least_us = heard->second.earliest_us - offset_us_;
  const int64_t most_us = heard->second.latest_us - offset_us_;
  return least_us > 0 ? least_us : std::min<int64_t>(most_us, 0);
}

void ClusterTime::follow(int64_t time_us) {
  const int64_t offset_us = possible(time_us) - monotonic_us_;
  if (known_ && offset_us < offset_us_ - kLongStepUs && !confirm_step_back(offset_us)) return;
  offset_us_ = offset_us;
  known_ = true;
  unconfirmed_.reset();
}

// Heartbeats that have waited arrive together, each with another delay. When the time has really
// gone back, they keep arriving with the same offset.
bool ClusterTime::confirm_step_back(int64_t offset_us) {
  const auto agrees = [&](int64_t other_us) {
    return std::abs(offset_us - other_us) <= kLongStepUs / 2;
  };
  if (agrees(wall_offset_us_)) return true;
  if (!unconfirmed_ || !agrees(unconfirmed_->offset_us)) unconfirmed_ = {offset_us, monotonic_us_};
  return monotonic_us_ - unconfirmed_->heard_us >= kLongStepUs;
}

void ClusterTime::remember(int64_t time_us) {
  if (!known_ || possible(time_us) > now_us()) follow(time_us);
}

void ClusterTime::hear(NodeId voter, int64_t sent_us, int64_t wall_us) {
  if (wall_us == 0 || sent_us <= 0 || sent_us > monotonic_us_) return;
  // The voter read its clock at some moment between `sent_us` and now.
  readings_[voter] = {possible(wall_us) - monotonic_us_, possible(wall_us) - sent_us,
                      monotonic_us_};
}

// Whatever the unknown clocks show, the median of all voters' clocks lies between two of the known
// ones. The time is moved into that range, and no further than needed. So it stays right as long as
// most voters' clocks are, even while some voters are away, and it does not jitter with the delay
// of messages.
void ClusterTime::correct(const Membership& membership, NodeId self, int64_t fresh_us) {
  absl::InlinedVector<int64_t, 8> earliest, latest;  // on the stack: at every turn of the loop
  size_t voters = 0;
  for (const Member& member : membership.members) {
    if (!member.voter) continue;
    ++voters;
    if (member.id == self) {
      earliest.push_back(wall_offset_us_);
      latest.push_back(wall_offset_us_);
      continue;
    }
    const auto heard = readings_.find(member.id);
    if (heard == readings_.end() || monotonic_us_ - heard->second.heard_us > fresh_us) continue;
    earliest.push_back(heard->second.earliest_us);
    latest.push_back(heard->second.latest_us);
  }
  const size_t unknown = voters - earliest.size();
  const size_t may_be_wrong = (voters - 1) / 2;
  if (voters == 0 || unknown > may_be_wrong) return;
  std::sort(earliest.begin(), earliest.end());
  std::sort(latest.begin(), latest.end());
  size_t first = may_be_wrong - unknown;
  const size_t last = earliest.size() - 1 - first;
  if (known_) {
    offset_us_ = std::clamp(offset_us_, earliest[first], latest[last]);
    return;
  }
  // Nobody has told this process the time, as when all nodes were down. A clock that is behind the
  // log is certainly wrong. Of the others the earliest counts: a key that lives too long does less
  // harm than one that expires too early.
  const int64_t limit_us = int64_t{1000} * membership.max_clock_drift_ms;
  const bool agree = latest[last] - earliest[first] <= limit_us;
  while (first < last && monotonic_us_ + latest[first] + limit_us < log_us_) ++first;
  offset_us_ = latest[first];
  known_ = agree || unknown == 0 || monotonic_us_ >= deadline_us_;
}

}  // namespace kvorum::replication
