#include "server/engine/usable_databases.h"

#include <algorithm>

#include "base/text.h"
#include "server/engine/arguments.h"
#include "server/engine/node.h"

namespace kvorum::server {
namespace {

int64_t configured_for(const TaskContext& task, const Session& session) {
  return session.proxy.databases != 0 ? session.proxy.databases : task.options.databases;
}

// A node learns that it is in a region only when it has loaded, so an early SELECT succeeds.
// refusals.cc then refuses that client's commands.
int within_cluster(const TaskContext& task, int64_t databases) {
  return static_cast<int>(
      task.regions().active ? std::min<int64_t>(databases, storage::kLowDatabases) : databases);
}

}  // namespace

int usable_databases(const TaskContext& task) {
  return within_cluster(task, task.options.databases);
}

int usable_databases(const TaskContext& task, const Session& session) {
  return within_cluster(task, configured_for(task, session));
}

std::string database_limit_text(const TaskContext& task) {
  return base::concat("kvorum has ", usable_databases(task),
                      " databases: see the option databases");
}

std::string refusal_of_database(Node& node, const Session& session, int64_t database) {
  if (database < 0 || database >= configured_for(node.tasks(), session))
    return std::string(kDatabaseOutOfRange);
  return base::concat(kDatabaseOutOfRange, ": regions have only the databases 0 to 15");
}

}  // namespace kvorum::server
