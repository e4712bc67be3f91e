// A leaderless store whose nodes come and go: they crash, return with an empty, an old or a full
// disk, and are added and removed in any order, while a majority stays healthy. It is judged only
// by what clients see: the healthy nodes serve after every step, no node hides an acknowledged
// write from a majority read, and in the end all have every such write.
#pragma once

#include <cstdint>

#include "tests/simulation/simulation.h"

namespace kvorum::simulation {

[[nodiscard]] Result simulate_turnover(uint64_t seed, bool print);

}  // namespace kvorum::simulation
