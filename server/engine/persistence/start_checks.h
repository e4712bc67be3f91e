// What a start says about the loaded data, if that is probably not what the operator expects.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/persistence/loader.h"

namespace kvorum::server {

// Redis users restore by copying a dump into the directory, which kvorum would ignore. Call it
// before a record is written, or the next start would find the dump older than the log.
// REQUIRES: the node is standalone.
[[nodiscard]] absl::Status check_no_dump_was_added(const TaskContext& task,
                                                   const std::string& directory,
                                                   const LoadedLog& loaded);

// With replicaof, a node that cannot follow would take writes beside its source.
[[nodiscard]] absl::Status check_can_follow_source(const TaskContext& task);

void warn_of_keys_beyond_databases(const TaskContext& task);

}  // namespace kvorum::server
