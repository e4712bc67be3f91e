#include "server/regions/time/clock_vote.h"

#include <algorithm>

namespace kvorum::server {

namespace {

// Clocks are read once a second. A dead region must not outvote the living ones.
constexpr int64_t kReadingLastsUs = 10'000'000;

}  // namespace

void ClockVote::remember(int64_t monotonic_us, int64_t time_us) {
  const bool goes_on = std::exchange(remembered_us_, time_us) <= time_us && floor_.has_value();
  floor_ = std::max(time_us - monotonic_us, goes_on ? *floor_ : INT64_MIN);
  basis_ = Basis::kNone;
}

void ClockVote::hear(storage::RegionId region, int64_t asked_us, int64_t answered_us,
                     int64_t own_us, int64_t agreed_us) {
  // An answer that took this long would agree with wrong clocks too.
  if (answered_us - asked_us > kToleranceUs) return;
  const auto clock = [=](int64_t time_us) {
    return Clock{time_us - answered_us, time_us - asked_us};
  };
  readings_[region] = {
      clock(own_us), agreed_us == 0 ? std::nullopt : std::optional(clock(agreed_us)), answered_us};
}

void ClockVote::read(int64_t monotonic_us, int64_t own_us, bool alone) {
  const bool was_overruled = agreed() && !own_agrees_with(now_);
  monotonic_us_ = monotonic_us;
  own_ = own_us - monotonic_us;
  absl::erase_if(readings_, [monotonic_us](const auto& each) {
    return monotonic_us - each.second.heard_us > kReadingLastsUs;
  });
  if (alone) {
    // Removing the last other region does not make a wrong clock right.
    if (!was_overruled || own_agrees_with(now_)) agree_on(own_);
    return;
  }
  if (follow_majority() || (confirmed() && keep_agreed_time()) || follow_agreed_region()) return;
  if (basis_ != Basis::kBelieved || !keep_agreed_time()) judge_by_log();
}

void ClockVote::agree_on(int64_t offset, Basis basis) {
  floor_ = now_ = earliest_ = settled_ = offset;
  basis_ = basis;
}

bool ClockVote::is_majority(size_t votes) const {
  const auto unheard = std::ranges::count_if(
      absent_, [this](storage::RegionId region) { return !readings_.contains(region); });
  return votes > 1 && 2 * votes > 1 + readings_.size() + static_cast<size_t>(unheard);
}

bool ClockVote::has_majority(const Clock& clock) const {
  size_t votes = clock.agrees_with({own_, own_}) ? 1 : 0;
  for (const auto& [region, reading] : readings_) votes += clock.agrees_with(reading.clock) ? 1 : 0;
  return is_majority(votes);
}

bool ClockVote::follow_majority() {
  if (has_majority({own_, own_})) {
    agree_on(own_);
    return true;
  }
  const Clock* chosen = nullptr;
  for (const auto& [region, reading] : readings_) {
    const bool earlier = chosen == nullptr || reading.clock.least < chosen->least;
    if (earlier && has_majority(reading.clock)) chosen = &reading.clock;
  }
  // Moved no further than needed, so that it does not jitter with the link's delay.
  if (chosen != nullptr) agree_on(std::clamp(now_, chosen->least, chosen->most));
  return chosen != nullptr;
}

// A clock that has moved away from the agreed time is the wrong one. It is compared with settled_,
// so that small steps do not add up.
bool ClockVote::keep_agreed_time() {
  if (own_agrees_with(settled_)) {
    floor_ = now_ = earliest_ = own_;
    return true;
  }
  const Clock kept{now_, now_};
  return readings_.empty() ||
         std::any_of(readings_.begin(), readings_.end(), [&kept](const auto& each) {
           const Reading& reading = each.second;
           return kept.agrees_with(reading.clock) ||
                  (reading.agreed && kept.agrees_with(*reading.agreed));
         });
}

bool ClockVote::follow_agreed_region() {
  const Clock* chosen = nullptr;
  for (const auto& [region, reading] : readings_) {
    if (reading.agreed && (chosen == nullptr || reading.agreed->least < chosen->least)) {
      chosen = &*reading.agreed;
    }
  }
  if (chosen != nullptr) agree_on(chosen->agrees_with({own_, own_}) ? own_ : chosen->least);
  return chosen != nullptr;
}

// Whether a clock is wrong or the nodes were down for long cannot be told. But one clock of any
// majority is right, so the earliest of them has passed. And a clock that is behind the log is
// wrong: another one has to do in its place.
void ClockVote::judge_by_log() {
  const auto possible = [this](int64_t most) { return !floor_ || most + kToleranceUs >= *floor_; };
  int64_t earliest = own_;
  std::optional<int64_t> other;
  for (const auto& [region, reading] : readings_) {
    earliest = std::min(earliest, reading.clock.least);
    if (!possible(reading.clock.most)) continue;
    other = std::min(other.value_or(INT64_MAX), reading.clock.least);
  }
  const int64_t clock = possible(own_) ? own_ : other.value_or(own_);
  if (is_majority(1 + readings_.size())) floor_ = std::max(floor_.value_or(earliest), earliest);
  const int64_t floor = floor_.value_or(clock);
  if (floor_.has_value() && Clock{clock, clock}.agrees_with({floor, floor})) {
    return agree_on(clock, Basis::kBelieved);
  }
  basis_ = Basis::kNone;
  now_ = std::max(clock, floor);
  earliest_ = std::min(clock, floor);
}

bool ClockVote::is_contradicted() const {
  return std::ranges::any_of(readings_, [this](const auto& each) {
    return !each.second.clock.agrees_with({now_, now_});
  });
}

int64_t ClockVote::lag_of_others_us() const {
  int64_t lag_us = 0;
  for (const auto& [region, reading] : readings_) {
    if (!reading.clock.agrees_with({now_, now_})) continue;
    lag_us = std::max(lag_us, now_ - reading.clock.least);
  }
  return lag_us;
}

std::optional<int64_t> ClockVote::ahead_us(storage::RegionId region) const {
  const auto reading = readings_.find(region);
  if (reading == readings_.end()) return std::nullopt;
  const Clock& clock = reading->second.clock;
  return std::clamp(own_, clock.least, clock.most) - own_;
}

}  // namespace kvorum::server
