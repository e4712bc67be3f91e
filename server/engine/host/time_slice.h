// Limits how long background work holds the loop before clients are served again. Each task asks
// for a slice. If the slices that ran out in one turn add up to more than the budget, all slices of
// the next turn shrink in proportion, so the budget is a soft target. Eviction, the Reclaimer and
// the Defragmenter are exempt, as they bound memory. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "server/engine/host/host.h"

namespace kvorum::server {

class TurnBudget {
 public:
  static constexpr int64_t kBudgetUs = 32'000;

  explicit TurnBudget(Host& host) : host_(host) {}

  void begin_turn() {
    ++turn_;
    if (std::exchange(slice_started_, false)) last_demand_us_ = std::exchange(demand_us_, 0);
  }
  // Node::end_turn() may run several times in a turn. This is true once per turn for each caller,
  // which keeps `last_turn`.
  bool claim_turn(uint64_t& last_turn) const { return std::exchange(last_turn, turn_) != turn_; }

 private:
  friend class TimeSlice;

  Host& host_;
  uint64_t turn_ = 1;
  bool slice_started_ = false;                  // a turn without slices says nothing about the load
  int64_t demand_us_ = 0, last_demand_us_ = 0;  // of the slices that ran out
};

class TimeSlice {
 public:
  TimeSlice(TurnBudget& budget, int64_t wanted_us)
      : budget_(budget), wanted_us_(wanted_us), end_us_(budget.host_.stopwatch_us()) {
    budget.slice_started_ = true;
    end_us_ +=
        wanted_us * TurnBudget::kBudgetUs / std::max(TurnBudget::kBudgetUs, budget.last_demand_us_);
  }

  // Call it after each piece of work. `steps`: its size, counted in small changes. The clock is
  // read only now and then.
  bool over(size_t steps = 1) {
    constexpr size_t kStepsPerLook = 128;
    steps_ += steps;
    return steps_ >= kStepsPerLook ? over_now() : over_;
  }
  // Like over(), but always reads the clock.
  bool over_now() {
    if (over_) return true;
    steps_ = 0;
    over_ = budget_.host_.stopwatch_us() >= end_us_;
    if (over_) budget_.demand_us_ += wanted_us_;
    return over_;
  }

 private:
  TurnBudget& budget_;
  const int64_t wanted_us_;
  int64_t end_us_;
  bool over_ = false;
  size_t steps_ = 0;
};

}  // namespace kvorum::server
