// What the engine reads of regions, shards and migration, often for each command. `Node` owns it,
// and each feature keeps its own part up to date. Belongs to the loop.
#pragma once

#include "server/engine/interfaces/migration_status.h"
#include "server/engine/interfaces/region_interface.h"
#include "server/engine/interfaces/shard_status.h"

namespace kvorum::server {

struct Features {
  RegionHandle regions;
  ShardStatus shards;
  MigrationStatus migration;
};

}  // namespace kvorum::server
