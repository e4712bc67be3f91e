// Protects a data directory that has committed records which its cluster has lost. Following the
// leader would destroy them, so the node stops, and does not start again until an operator has
// decided. Blocks on the disk.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/engine/host/host.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"

namespace kvorum::server {

// Marks the directory, logs recovery instructions, and ends the process.
void stop_with_last_copy(Host& host, const std::string& directory, storage::NodeId leader,
                         storage::Position commit);

// kFailedPrecondition if the directory is marked.
[[nodiscard]] absl::Status check_last_copy(storage::FileSystem& files,
                                           const std::string& directory);

}  // namespace kvorum::server
