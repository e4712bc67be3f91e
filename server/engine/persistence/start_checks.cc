#include "server/engine/persistence/start_checks.h"

#include <algorithm>

#include "base/text.h"
#include "server/engine/keys/source_option.h"
#include "server/engine/persistence/dump_file.h"
#include "server/engine/persistence/region_fsync.h"
#include "storage/keyspace/users_key.h"

namespace kvorum::server {

absl::Status check_no_dump_was_added(const TaskContext& task, const std::string& directory,
                                     const LoadedLog& loaded) {
  const DumpPlace place{task.host.file_system(), directory, task.options.dbfilename};
  const storage::Keyspace& keyspace = task.keyspace();
  const bool is_empty = keyspace.keys_of_clients() == 0 && loaded.applied == loaded.log.last;
  // The error advises discarding kvorum's files, which would also lose these.
  const bool holds_more = keyspace.has_functions() || storage::find_users(keyspace) != nullptr ||
                          holds_region(keyspace) || !task.options.shard_secret.empty();
  const bool would_import = task.options.replicaof.empty() && task.options.appendonly != "yes";
  if (!is_empty || holds_more || !would_import || !was_dump_added_since(place, loaded.time_ms))
    return absl::OkStatus();
  return absl::FailedPreconditionError(base::concat(
      "it has no keys, and ", place.name,
      " was put there since it was last used, but only a first start imports. To restore that "
      "dump, discard kvorum's files (docs/migrate/importing.md, Importing again). To start without "
      "keys, move the dump away"));
}

absl::Status check_can_follow_source(const TaskContext& task) {
  const storage::Keyspace& keyspace = task.keyspace();
  const std::optional<std::string> source = pending_source(task.options, keyspace);
  if (!source.has_value() || (keyspace.keys_of_clients() == 0 && !keyspace.has_functions()))
    return absl::OkStatus();
  // The option is ignored if it names a member, as in the file of a former Redis replica.
  const auto is_source = [&](const std::string& peer) { return peer.ends_with("=" + *source); };
  if (std::ranges::any_of(task.options.peers, is_source)) return absl::OkStatus();
  return absl::FailedPreconditionError(base::concat(
      "it has keys or functions, so it cannot follow ", *source,
      " as replicaof says. To keep them, remove that option. To drop them, start without it, and "
      "send FLUSHALL, FUNCTION FLUSH and REPLICAOF"));
}

void warn_of_keys_beyond_databases(const TaskContext& task) {
  const storage::Keyspace& keyspace = task.keyspace();
  int highest = 0;
  for (const int database : keyspace.databases()) {
    if (keyspace.size(database) != 0) highest = database;
  }
  if (highest < task.options.databases) return;
  task.host.log(LogLevel::kWarning,
                base::concat("database ", highest,
                             " has keys that no client of this node can select: set databases to ",
                             highest + 1, " or more"));
}

}  // namespace kvorum::server
