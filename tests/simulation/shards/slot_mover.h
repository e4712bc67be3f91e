// An operator who moves the clients' slots back and forth all the time, cancels some moves, and
// drains, removes, adds and aligns shards.
#pragma once

#include "tests/simulation/shards/ownership_checker.h"

namespace kvorum::simulation {

class SlotMover {
 public:
  SlotMover(Federation& federation, const OwnershipChecker& owners)
      : federation_(federation), owners_(owners) {}

  void start();
  void stop() { stopped_ = true; }
  // Takes all removals back. Lets time pass.
  void add_all();
  // Without faults, a move and a rebalancing have to succeed. Lets time pass. REQUIRES: the owners
  // are at rest.
  void demand_move();

 private:
  void act();
  [[nodiscard]] Words draw_deployment_command();
  // Of `slot` and of further ones of its owner. Empty: the receiver's node is down.
  [[nodiscard]] Words draw_move(size_t slot);

  Federation& federation_;
  const OwnershipChecker& owners_;
  World& world_ = federation_.world();
  Random random_{world_.random.next()};
  RequestLine line_{world_, /*patience_us=*/500'000};
  const int64_t interval_us_ = random_.between(50'000, 600'000);
  const bool reshapes_ = random_.one_in(2);
  bool stopped_ = false;
};

}  // namespace kvorum::simulation
