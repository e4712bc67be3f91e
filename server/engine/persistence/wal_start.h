// From a loaded data directory to a WAL that can be written to. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/persistence/loader.h"
#include "storage/log/identity.h"
#include "storage/log/wal.h"

namespace kvorum::server {

// True if there is neither a log nor a snapshot.
[[nodiscard]] bool is_empty(const LoadedLog& result);

// Judges whether the directory still has all that this node acknowledged, and notes the verdict in
// `directory` and `result`. An error: the node must not start.
[[nodiscard]] absl::StatusOr<std::unique_ptr<storage::Wal>> start_wal(
    const TaskContext& task, storage::DataDirectory& directory, uint64_t sector_bytes,
    LoadedLog& result);

}  // namespace kvorum::server
