// Small files that are read and written at once. Blocks on the disk; any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

[[nodiscard]] absl::StatusOr<std::string> read_whole_file(FileSystem& files,
                                                          const std::string& path);
// Durably, and all or nothing. Uses the name with ".tmp" appended.
[[nodiscard]] absl::Status replace_file(FileSystem& files, const std::string& path,
                                        std::string_view text);

}  // namespace kvorum::storage
