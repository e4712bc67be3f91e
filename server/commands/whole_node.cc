#include "server/commands/whole_node.h"

#include "server/archive/handlers.h"
#include "server/cluster/cluster_adapter.h"
#include "server/commands/connection/client_line.h"
#include "server/commands/scripting/scripts.h"
#include "server/migration/commands/handlers.h"
#include "server/regions/commands/handlers.h"
#include "server/shards/commands/handlers.h"

namespace kvorum::server {

NodeParts whole_node() {
  return {.make_cluster = make_cluster,
          .find_command = find_command,
          .make_scripts = make_scripts,
          .describe_client = client_line,
          .make_regions = make_regions,
          .make_shards = make_shards,
          .make_migration = make_migration,
          .make_archiver = make_archiver};
}

}  // namespace kvorum::server
