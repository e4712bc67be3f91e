// Writes the data of a directory or a backup, at any point that a restore can reach, as a file that
// Redis and Valkey load. Blocks on the disk, and holds the whole keyspace in memory; one thread.
#pragma once

#include "storage/changes/rdb_writer.h"
#include "tools/restore.h"

namespace kvorum::tools {

// RestoreOptions::to is the file. It gets its name when it is whole and synced, and must not exist.
// Errors: as restore().
[[nodiscard]] absl::StatusOr<RestoreReport> export_rdb(storage::FileSystem& files,
                                                       const RestoreOptions& options,
                                                       storage::RdbReaderKind reader,
                                                       base::Progress& progress);

}  // namespace kvorum::tools
