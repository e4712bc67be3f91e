// The rules for an episode that need no order of its calls: what a node answers while it is loading
// or cut off, and what may happen to a message that has no place in the order.
#pragma once

#include <string>

#include "tests/simulation/applications/episode.h"
#include "tests/simulation/applications/redis_model.h"

namespace kvorum::simulation::applications {

// Returns a rule that the episode breaks; empty: none.
std::string check_calls(const Episode& episode, const Rules& ignored);

}  // namespace kvorum::simulation::applications
