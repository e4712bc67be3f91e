// Writes the one snapshot of a directory that a server shall start from. Blocks on the disk; one
// thread.
#pragma once

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "base/progress.h"
#include "storage/disk/file_system.h"
#include "storage/keyspace/keyspace.h"
#include "storage/snapshot/snapshot_format.h"

namespace kvorum::tools {

struct SnapshotOutput {
  uint64_t keys = 0;
  uint64_t bytes = 0;
};

// `info`: as SnapshotWriter wants it. `what`: for the bar.
[[nodiscard]] absl::StatusOr<SnapshotOutput> write_snapshot(
    storage::FileSystem& files, const std::string& directory, storage::Keyspace& keyspace,
    storage::SnapshotInfo info, std::string what, base::Progress& progress);

}  // namespace kvorum::tools
