// Injects faults into a world of regions by the seed's weights, and heals everything at last. No
// region loses what it has committed: a disk is wiped only while the two others are well.
#pragma once

#include <cstdint>

#include "tests/simulation/regions/federation.h"

namespace kvorum::simulation {

class RegionNemesis {
 public:
  explicit RegionNemesis(Federation& federation);

  // Strikes from now on, until heal().
  void start();
  // A site that is lost stays cut off.
  void heal();

 private:
  void schedule_next();
  void strike(Fault fault);
  [[nodiscard]] Site& any_site();
  [[nodiscard]] Site& site_for(Fault fault);
  [[nodiscard]] int64_t draw_time_us();
  // These return false if the fault makes no sense now.
  bool strike_process(Fault fault, Site& site, SimulatedNode& node);
  bool strike_network(Fault fault, Site& site, SimulatedNode& node);
  bool strike_disk(Fault fault, Site& site, SimulatedNode& node);
  bool wipe(Site& site, SimulatedNode& node);
  void split(int64_t until_us);
  void creep(Site& site, int64_t ahead_us);
  void jump_clock(Site& site, SimulatedNode& node);

  Federation& federation_;
  World& world_;
  Random random_;
  bool active_ = false;
};

}  // namespace kvorum::simulation
