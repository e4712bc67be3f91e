// Does what an operator does: creates the federation, has regions join, hands databases over,
// shares them, and removes the plan's victims.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "tests/simulation/regions/federation.h"

namespace kvorum::simulation {

class RegionOperator {
 public:
  explicit RegionOperator(Federation& federation);

  // --- These let time pass, and fail the world if they do not succeed.
  // REQUIRES: the first site is started.
  void create();
  // Starts the sites, and waits until all members know them as members.
  void join(const std::vector<size_t>& sites);
  // As the plan's layout says.
  void share();

  // Takes the sites that have left, or were never started, out of the others' sources.
  void tidy_sources();

  // Begins the plan's changes, and goes on with each until it is made.
  void start();
  void stop_handing_over() { hands_over_ = false; }
  [[nodiscard]] bool finished() const;

 private:
  void demand(const Words& words);
  // Without waiting for the reply.
  void tell(const SimulatedNode& node, const Words& words);
  void look_around();
  void forget_primary(const Site& site);
  [[nodiscard]] bool all_have_joined() const;
  [[nodiscard]] bool is_removed(const Site& victim) const;
  void remove(Site& victim);
  void hand_over();

  Federation& federation_;
  World& world_;
  const RegionPlan& plan_;
  Random random_;
  int64_t started_us_ = 0;
  bool hands_over_ = false;
  std::vector<bool> joined_;  // by site
};

}  // namespace kvorum::simulation
