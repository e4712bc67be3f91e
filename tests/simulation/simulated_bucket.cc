#include "tests/simulation/simulated_bucket.h"

#include <array>

namespace kvorum::simulation {

SimulatedBucket::SimulatedBucket(World& world)
    : world_(world), random_(world.parameters.seed ^ 0x6275636b6574u) {
  store_.draw_fault = [this] {
    const StoreFault fault = forced_ != StoreFault::kNone ? forced_ : draw_fault();
    if (fault != StoreFault::kNone) {
      has_ever_failed_ = true;
      world_.faults.count(Fault::kStoreCallFailed);
    }
    return fault;
  };
}

int64_t SimulatedBucket::draw_delay_us() {
  const int64_t left_us = out_until_us_ - world_.now_us();
  // In an outage some calls hang, and the others are refused.
  const bool hangs = left_us > 0 && random_.one_in(2);
  return (hangs ? left_us : 0) + random_.around(world_.parameters.store_call_us) / 2;
}

StoreFault SimulatedBucket::draw_fault() {
  if (world_.now_us() < out_until_us_) return StoreFault::kRefused;
  if (!faulty_ || !random_.chance(world_.parameters.store_faults_per_million)) {
    return StoreFault::kNone;
  }
  constexpr std::array<StoreFault, 4> kFaults = {StoreFault::kRefused, StoreFault::kAnswerLost,
                                                 StoreFault::kLate, StoreFault::kTorn};
  const StoreFault fault = random_.pick(kFaults);
  if (fault != StoreFault::kLate) return fault;
  world_.queue.after(random_.between(1000, 10'000'000), [this] {
    if (store_.late_calls() == 0) return;  // it was a listing
    world_.faults.count(Fault::kStoreCallLate);
    store_.deliver_late(random_.next());
  });
  return fault;
}

void SimulatedBucket::start_faults() {
  faulty_ = true;
  if (world_.parameters.store_outages) schedule_outage();
}

void SimulatedBucket::schedule_outage() {
  world_.queue.after(random_.between(500'000, 8'000'000), [this] {
    if (!faulty_) return;
    const int64_t for_us = random_.between(200'000, 5'000'000);
    world_.print("the archive's store is out for ", for_us, " us");
    world_.faults.count(Fault::kStoreOutage);
    has_ever_failed_ = true;
    out_until_us_ = world_.now_us() + for_us;
    schedule_outage();
  });
}

void SimulatedBucket::heal() {
  faulty_ = false;
  forced_ = StoreFault::kNone;
  out_until_us_ = 0;
}

void SimulatedBucket::deliver_late_calls() {
  while (store_.late_calls() != 0) store_.deliver_late(random_.next());
}

}  // namespace kvorum::simulation
