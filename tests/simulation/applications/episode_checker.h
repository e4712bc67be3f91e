// Whether one Redis could have produced an episode: the search of Wing and Gong for an order of the
// calls that the model accepts. The order keeps each connection's own, and puts no call before a
// reply or a push that had arrived when the call was sent.
#pragma once

#include <string>

#include "tests/simulation/applications/episode.h"
#include "tests/simulation/applications/redis_model.h"

namespace kvorum::simulation::applications {

struct Finding {
  std::string violation;   // the rule that the episode breaks; empty: none was found
  bool undecided = false;  // the search has reached its limit
};

Finding check_episode(const Episode& episode, const Rules& ignored = {});

}  // namespace kvorum::simulation::applications
