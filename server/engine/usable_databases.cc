#include "server/engine/usable_databases.h"

#include <algorithm>

#include "base/text.h"
#include "server/engine/arguments.h"
#include "server/engine/dispatch/refusals.h"
#include "server/engine/node.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {
namespace {

int64_t configured_for(const TaskContext& task, const Session& session) {
  return session.proxy.databases != 0 ? session.proxy.databases : task.options.databases;
}

int within_cluster(const TaskContext& task, int64_t databases) {
  return static_cast<int>(lacks_high_databases(task)
                              ? std::min<int64_t>(databases, storage::kLowDatabases)
                              : databases);
}

}  // namespace

// False until the node knows its cluster, so an early SELECT succeeds. refusals.cc then refuses
// that client's commands.
bool lacks_high_databases(const TaskContext& task) {
  const ClusterStatus& cluster = task.cluster.status;
  return task.regions().active ||
         (cluster.started && cluster.version < storage::kHighDatabasesVersion);
}

int usable_databases(const TaskContext& task) {
  return within_cluster(task, task.options.databases);
}

int usable_databases(const TaskContext& task, const Session& session) {
  return within_cluster(task, configured_for(task, session));
}

std::string database_limit_text(const TaskContext& task) {
  const int usable = usable_databases(task);
  return base::concat("kvorum has ", usable, " databases: see ",
                      usable < task.options.databases ? "MEMBER UPGRADE" : "the option databases");
}

std::string refusal_of_database(Node& node, const Session& session, int64_t database) {
  if (database < 0 || database >= configured_for(node.tasks(), session))
    return std::string(kDatabaseOutOfRange);
  if (node.region_status().active)
    return base::concat(kDatabaseOutOfRange, ": regions have only the databases 0 to 15");
  return needs_version(node, base::concat(kDatabaseOutOfRange, ": a database above 15"),
                       storage::kHighDatabasesVersion);
}

}  // namespace kvorum::server
