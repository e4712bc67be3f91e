// What happens within a shard besides the faults of RegionNemesis: members leave and return,
// leaders run long commands or die inside a write, and operators change options.
#pragma once

#include "tests/simulation/regions/federation.h"

namespace kvorum::simulation {

class ClusterEvents {
 public:
  explicit ClusterEvents(Federation& federation) : federation_(federation) {}

  void start();
  // Brings the removed member back, and lets time pass for that. Call it after the healing.
  void finish();

 private:
  void strike();
  void change_members(Site& site);
  void send(const Site& site, const Words& words);

  Federation& federation_;
  World& world_ = federation_.world();
  Random random_{world_.random.next()};
  RequestLine line_{world_, /*patience_us=*/2'000'000};
  const int64_t interval_us_ = random_.between(500'000, 8'000'000);
  SimulatedNode* wanderer_ = nullptr;  // the one node that is ever removed
  bool stopped_ = false;
};

}  // namespace kvorum::simulation
