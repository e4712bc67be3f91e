// Backs up a node while faults strike. A backup that succeeds has to hold every record that was
// committed before it was asked for.
#pragma once

#include "tests/simulation/log_checker.h"
#include "tests/simulation/simulated_node.h"
#include "tests/simulation/world.h"

namespace kvorum::simulation {

// REQUIRES: the machine is loaded.
void take_checked_backup(World& world, const LogChecker& logs, SimulatedNode& machine);

}  // namespace kvorum::simulation
