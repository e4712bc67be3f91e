// One seed of the simulation of regions: two to five clusters of real nodes, an operator, clients
// and faults, until everything is healed and the regions have to agree. Every fourth seed is one of
// turnover_simulation.h instead.
#pragma once

#include <cstdint>

#include "tests/simulation/simulation.h"

namespace kvorum::simulation {

[[nodiscard]] Result simulate_regions(uint64_t seed, bool print);

}  // namespace kvorum::simulation
