// The metrics of a region and its links. Any thread.
#pragma once

#include "server/regions/commands/figures.h"
#include "server/shell/http/sample.h"

namespace kvorum::server {

// Adds the series to `out`. Those that only the leader knows are left out unless this node `leads`.
void sample_region(const RegionFigures& region, bool leads, Sample& out);

}  // namespace kvorum::server
