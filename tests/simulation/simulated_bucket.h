// The store that all nodes archive to: decides how long its calls take, which of them fail, and
// when the late ones arrive. It has a generator of its own, so it changes no other draw.
#pragma once

#include <cstdint>

#include "tests/simulation/world.h"
#include "tests/support/faulty_store.h"
#include "tests/support/random.h"

namespace kvorum::simulation {

using StoreFault = storage::FaultyBucket::Fault;

class SimulatedBucket {
 public:
  explicit SimulatedBucket(World& world);
  SimulatedBucket(const SimulatedBucket&) = delete;
  SimulatedBucket& operator=(const SimulatedBucket&) = delete;

  storage::FaultyBucket& store() { return store_; }
  // Of a request on its way to the store, or of its answer.
  int64_t draw_delay_us();

  // Those of the parameters, until heal().
  void start_faults();
  // For scenarios: each call has this fault until heal(). They deliver the late ones themselves.
  void fail_every_call(StoreFault fault) { forced_ = fault; }
  // Late calls may still arrive afterwards.
  void heal();
  void deliver_late_calls();
  bool has_ever_failed() const { return has_ever_failed_; }

 private:
  StoreFault draw_fault();
  void schedule_outage();

  World& world_;
  Random random_;
  storage::FaultyBucket store_;
  StoreFault forced_ = StoreFault::kNone;
  bool faulty_ = false, has_ever_failed_ = false;
  int64_t out_until_us_ = 0;
};

}  // namespace kvorum::simulation
