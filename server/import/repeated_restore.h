// The options of a restore stay in the configuration, and act again when all disks are lost later.
// This refuses such a restore if it would leave out what the restored cluster has archived since.
// docs/operate/archive.md, Starting from the archive. One thread.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "server/engine/options/options.h"
#include "storage/disk/file_system.h"
#include "storage/restore/archive_point.h"

namespace kvorum::server {

// restore-history is ID[:DISCARDED...]. Returns the ID.
[[nodiscard]] std::string history_to_restore(const Options& options);

// A line for each history from which others were restored, with the value of restore-history that
// check_not_repeated() accepts for it.
[[nodiscard]] std::string advice_on_discarding(const storage::ArchiveCatalog& catalog);

// kFailedPrecondition if a history that restore-history does not discard came of the same restore,
// and has gone on. `catalog` is that of restore-from. Blocks while it lists the store of the option
// `archive`, if that is another one.
[[nodiscard]] absl::Status check_not_repeated(storage::FileSystem& files, const Options& options,
                                              const storage::ArchiveCatalog& catalog,
                                              const storage::ArchivePoint& point);

}  // namespace kvorum::server
