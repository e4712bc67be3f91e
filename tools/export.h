// Writes the data of a directory or a backup, at any point that a restore can reach, as a file that
// Redis and Valkey load. Blocks on the disk, and holds the whole keyspace in memory; one thread.
#pragma once

#include "storage/changes/rdb_writer.h"
#include "tools/change_filter.h"
#include "tools/restore.h"

namespace kvorum::tools {

// Writes the file `options.to`, which must not exist. It appears only once complete and synced.
// The functions are written whatever `keys` says. Errors: as restore().
[[nodiscard]] absl::StatusOr<RestoreReport> export_rdb(storage::FileSystem& files,
                                                       const RestoreOptions& options,
                                                       storage::RdbReaderKind reader,
                                                       base::Progress& progress,
                                                       const KeyFilter& keys = {});

}  // namespace kvorum::tools
