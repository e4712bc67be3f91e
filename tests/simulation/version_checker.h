// The cluster's version, as its nodes use it. Fails on: one that falls while a process runs; a
// membership in a log whose version the build does not know, or that the directory has not noted;
// one that raises the version before all members have noted it.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "replication/membership.h"
#include "storage/disk/cluster_version.h"
#include "storage/disk/types.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

class VersionChecker {
 public:
  VersionChecker(World& world, const std::vector<std::unique_ptr<SimulatedNode>>& nodes)
      : world_(world), nodes_(nodes), seen_(static_cast<size_t>(world.parameters.machines())) {}

  void turn_ended(SimulatedNode& machine);

 private:
  struct Seen {
    uint64_t generation = 0;
    uint32_t version = 0;
    storage::Lsn membership{0};
  };

  void check_members(const replication::Membership& membership);

  World& world_;
  const std::vector<std::unique_ptr<SimulatedNode>>& nodes_;
  std::vector<Seen> seen_;                          // by id - 1
  uint32_t highest_ = storage::kOldestReadVersion;  // of a membership in any log
};

}  // namespace kvorum::simulation
