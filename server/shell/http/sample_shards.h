// The metrics of a shard, its links and its moves. Any thread.
#pragma once

#include "server/shards/commands/overview.h"
#include "server/shell/http/sample.h"

namespace kvorum::server {

void sample_shards(const DeploymentOverview& deployment, Sample& out);

}  // namespace kvorum::server
