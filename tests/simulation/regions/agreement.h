// What has to hold some time after the last fault and the last write.
#pragma once

#include "tests/simulation/regions/federation.h"

namespace kvorum::simulation {

// Fails the world unless all sites that were started and do not leave become equal members, with
// nothing left to merge or to keep and no alarm, and list the conflicts of the model.
void demand_agreement(Federation& federation);

}  // namespace kvorum::simulation
