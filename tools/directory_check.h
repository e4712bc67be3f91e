// Verifies a data directory as a start would read it, without changing it: identity, snapshots, and
// the whole log that is there; and what was orphaned. Beside a running server, call it through
// read_until_stable (live_directory.h). Blocks on the disk; one thread.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/progress.h"
#include "storage/disk/file_system.h"
#include "storage/snapshot/snapshot_reader.h"

namespace kvorum::tools {

// Calls `line` for what was found good, or worth knowing. The error names file, offset and reason;
// damaged snapshots and orphans are all looked at before it is returned. The line about a log that
// may lack its end is also appended to `warnings`.
[[nodiscard]] absl::Status verify_directory(storage::FileSystem& files,
                                            const std::string& directory,
                                            const std::function<void(std::string_view)>& line,
                                            std::string& warnings, base::Progress& progress);

// storage::verify_snapshot, with a progress bar.
[[nodiscard]] absl::StatusOr<storage::SnapshotReport> verify_snapshot(storage::FileSystem& files,
                                                                      const std::string& path,
                                                                      base::Progress& progress);

}  // namespace kvorum::tools
