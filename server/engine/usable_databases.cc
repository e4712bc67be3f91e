#include "server/engine/usable_databases.h"

#include <algorithm>

#include "base/text.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"
#include "server/engine/refusals.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

// A client may select its database before the node knows its cluster. Then its commands are judged.
bool lacks_high_databases(const TaskContext& task) {
  const ClusterStatus& cluster = task.cluster.status;
  return task.regions().active ||
         (cluster.started && cluster.version < storage::kHighDatabasesVersion);
}

int usable_databases(const TaskContext& task) {
  const auto databases = static_cast<int>(task.options.databases);
  return lacks_high_databases(task) ? std::min(databases, storage::kLowDatabases) : databases;
}

std::string refusal_of_database(Node& node, int64_t database) {
  if (database < 0 || database >= node.options().values().databases)
    return std::string(kDatabaseOutOfRange);
  if (node.region_status().active)
    return base::concat(kDatabaseOutOfRange, ": regions have only the databases 0 to 15");
  return needs_version(node, base::concat(kDatabaseOutOfRange, ": a database above 15"),
                       storage::kHighDatabasesVersion);
}

}  // namespace kvorum::server
