// An operator who upgrades the cluster while faults strike, as docs/operate/upgrading.md describes
// it: node by node, sometimes back again; when all have the new build the version is raised. Later
// one node gets the old build once more, which has to be refused.
#pragma once

#include <memory>
#include <vector>

#include "tests/simulation/member_changer.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

class Upgrader {
 public:
  Upgrader(World& world, std::vector<std::unique_ptr<SimulatedNode>>& nodes,
           MemberChanger& changer);

  // Runs until finish(). Does nothing in simulations that do not begin with old builds.
  void start();
  // All nodes get the new build at their next start; those with the old one are stopped.
  void finish();

 private:
  void schedule_next();
  void take_a_step();
  void replace(SimulatedNode& node, uint32_t build);

  World& world_;
  std::vector<std::unique_ptr<SimulatedNode>>& nodes_;
  MemberChanger& changer_;
  Random random_;
  bool active_ = false;
};

}  // namespace kvorum::simulation
