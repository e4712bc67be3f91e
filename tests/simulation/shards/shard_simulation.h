// One seed of a world of two to five shards. docs/internals/testing.md says what it checks.
#pragma once

#include <cstdint>

#include "tests/simulation/simulation.h"

namespace kvorum::simulation {

Result simulate_shards(uint64_t seed, bool print);

}  // namespace kvorum::simulation
