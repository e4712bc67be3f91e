// Judges a newest segment that may have begun before the last one was synced
// (docs/internals/wal-format.md, Segments). Blocks on the disk; any thread.
#pragma once

#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"
#include "storage/log/recovery_segments.h"

namespace kvorum::storage {

// REQUIRES: both have begun, and `newest` continues `previous`.
[[nodiscard]] absl::StatusOr<EarlyStart> judge_early_start(FileSystem& files,
                                                           const RecoveryOptions& options,
                                                           const SegmentFile& previous,
                                                           const SegmentFile& newest);

}  // namespace kvorum::storage
