// Syncs the recovered log before anything is appended, as recovery may have read data that is only
// in the page cache. Blocks on the disk; one thread at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

// Syncs a segment that has `bytes` valid bytes, and returns null. If the disk is full and
// `may_defer`, it returns a function that has to succeed before anything is written.
[[nodiscard]] absl::StatusOr<std::function<absl::Status()>> sync_recovered_segment(
    FileSystem& files, const std::string& path, uint64_t bytes, bool may_defer);

}  // namespace kvorum::storage
