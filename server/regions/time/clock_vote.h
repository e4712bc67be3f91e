// Which time of day a region goes by, given its own clock and those of the regions that it is
// linked with (docs/internals/region-protocol.md, Time). One wrong clock moves nothing. Where the
// clocks do not settle it, the result is a range. Times are in microseconds. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "storage/regions/version_vector.h"

namespace kvorum::server {

class ClockVote {
 public:
  // Clocks agree if they differ by no more than this.
  static constexpr int64_t kToleranceUs = 2'000'000;

  // --- Evidence. It counts from the next call of read().
  // The log says that it was this time once, so by now it is no earlier. Drops the agreed time.
  void remember(int64_t monotonic_us, int64_t time_us);
  // The region's own clock showed `own_us` at some moment between the two monotonic times.
  // `agreed_us`: its confirmed time at that moment; 0: none.
  void hear(storage::RegionId region, int64_t asked_us, int64_t answered_us, int64_t own_us,
            int64_t agreed_us);
  // A removed region has no vote: its machine may be back under a new id, with the same clock.
  void forget(storage::RegionId region) { readings_.erase(region); }
  // No path leads to these regions. They count as votes against every majority, so that the smaller
  // side of a cut cannot move the time.
  void set_absent(std::vector<storage::RegionId> regions) { absent_ = std::move(regions); }

  // `alone`: there is no other region, so this one's clock counts, unless it is known to be wrong.
  void read(int64_t monotonic_us, int64_t own_us, bool alone);

  // --- Results, as of the last read().
  [[nodiscard]] int64_t own_us() const { return monotonic_us_ + own_; }
  // The time to go by.
  [[nodiscard]] int64_t now_us() const { return monotonic_us_ + now_; }
  // It is certainly no earlier than this. Equal to now_us() if agreed().
  [[nodiscard]] int64_t earliest_us() const { return monotonic_us_ + earliest_; }
  // The newest agreed or remembered time, advanced by the monotonic clock.
  [[nodiscard]] int64_t floor_us() const { return monotonic_us_ + floor_.value_or(own_); }
  // The time is settled, and is no range.
  [[nodiscard]] bool agreed() const { return basis_ != Basis::kNone; }
  // A majority of the regions' clocks has shown it, and this process has run since. Only such a
  // time may overrule another region's clock.
  [[nodiscard]] bool confirmed() const { return basis_ == Basis::kConfirmed; }
  // By how much the slowest clock that agrees with now_us() is behind it.
  [[nodiscard]] int64_t lag_of_others_us() const;
  // By how much the region's clock is ahead of this one's own, less what the link's delay can
  // explain; nullopt: it was not heard lately.
  [[nodiscard]] std::optional<int64_t> ahead_us(storage::RegionId region) const;

 private:
  // kBelieved: the own clock matched the log. So does one that stood still while the machine was
  // off.
  enum class Basis : uint8_t { kNone, kBelieved, kConfirmed };
  // This and the members below are offsets: a time of day minus the monotonic time.
  struct Clock {
    [[nodiscard]] bool agrees_with(const Clock& other) const {
      return least <= other.most + kToleranceUs && other.least <= most + kToleranceUs;
    }
    int64_t least, most;
  };
  struct Reading {
    Clock clock;
    std::optional<Clock> agreed;
    int64_t heard_us = 0;  // monotonic
  };

  [[nodiscard]] bool is_majority(size_t votes) const;
  [[nodiscard]] bool has_majority(const Clock& clock) const;
  bool follow_majority();
  bool keep_agreed_time();
  bool follow_agreed_region();
  void judge_by_log();
  void agree_on(int64_t offset, Basis basis = Basis::kConfirmed);
  [[nodiscard]] bool own_agrees_with(int64_t offset) const {
    return Clock{own_, own_}.agrees_with({offset, offset});
  }

  int64_t monotonic_us_ = 0;
  int64_t own_ = 0, now_ = 0, earliest_ = 0;
  int64_t settled_ = 0;           // now_ when basis_ was last established
  std::optional<int64_t> floor_;  // nullopt: this region is joining
  Basis basis_ = Basis::kNone;
  absl::btree_map<storage::RegionId, Reading> readings_;
  std::vector<storage::RegionId> absent_;
};

}  // namespace kvorum::server
