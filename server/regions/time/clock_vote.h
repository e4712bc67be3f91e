// Chooses a region's time of day from its own clock and those of the linked regions
// (docs/internals/region-protocol.md, Time). One wrong clock cannot move the time. If the clocks
// are inconclusive, the result is a range. Times are in microseconds. Pure.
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

  // --- Inputs. They take effect at the next read().
  // Sets a time from the log as the lower bound of the current time, and drops the agreed time. A
  // record that is applied late does not lower the bound, unless the log's time has gone back.
  void remember(int64_t monotonic_us, int64_t time_us);
  // Notes that the clock of `region` read `own_us` at some moment between the two monotonic times.
  // `agreed_us`: its confirmed time at that moment; 0: none.
  void hear(storage::RegionId region, int64_t asked_us, int64_t answered_us, int64_t own_us,
            int64_t agreed_us);
  // A removed region has no vote: its machine may be back under a new id, with the same clock.
  void forget(storage::RegionId region) { readings_.erase(region); }
  // Sets the unreachable regions. They count as votes against every majority, so that the smaller
  // side of a partition cannot move the time.
  void set_absent(std::vector<storage::RegionId> regions) { absent_ = std::move(regions); }

  // Runs the vote. `alone`: no other region exists, so the local clock wins unless known as wrong.
  void read(int64_t monotonic_us, int64_t own_us, bool alone);

  // --- Results, as of the last read().
  [[nodiscard]] int64_t own_us() const { return monotonic_us_ + own_; }
  // The time that the region uses.
  [[nodiscard]] int64_t now_us() const { return monotonic_us_ + now_; }
  // A lower bound on the true time. Equal to now_us() if agreed().
  [[nodiscard]] int64_t earliest_us() const { return monotonic_us_ + earliest_; }
  // The newest agreed or remembered time, advanced by the monotonic clock.
  [[nodiscard]] int64_t floor_us() const { return monotonic_us_ + floor_.value_or(own_); }
  // True if the result is a single time, not a range.
  [[nodiscard]] bool agreed() const { return basis_ != Basis::kNone; }
  // True if a majority of the regions' clocks has backed the time, directly or through a linked
  // region, since this process started. Only such a time may overrule another region's clock.
  [[nodiscard]] bool confirmed() const { return basis_ == Basis::kConfirmed; }
  // True if a linked region's clock disagrees with now_us(): one of the two is wrong.
  [[nodiscard]] bool is_contradicted() const;
  // By how much the slowest clock that agrees with now_us() is behind it.
  [[nodiscard]] int64_t lag_of_others_us() const;
  // How far the clock of `region` is ahead of the local one, beyond what the link's delay can
  // explain; nullopt without a recent reading.
  [[nodiscard]] std::optional<int64_t> ahead_us(storage::RegionId region) const;

 private:
  // kBelieved: the clock only matches the log, as would one that stopped while the machine was off.
  enum class Basis : uint8_t { kNone, kBelieved, kConfirmed };
  // Clock's bounds and the times below are offsets: a time of day minus the monotonic time.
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
  int64_t settled_ = 0;                // now_ when basis_ was last established
  std::optional<int64_t> floor_;       // nullopt: this region is joining
  int64_t remembered_us_ = INT64_MAX;  // as given to remember()
  Basis basis_ = Basis::kNone;
  absl::btree_map<storage::RegionId, Reading> readings_;
  std::vector<storage::RegionId> absent_;
};

}  // namespace kvorum::server
