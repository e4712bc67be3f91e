// Small files that are read and written at once. Blocks on the disk; any thread.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

[[nodiscard]] absl::StatusOr<std::string> read_whole_file(FileSystem& files,
                                                          const std::string& path);
// Replaces the file atomically and durably, through the temporary file `path` + ".tmp".
[[nodiscard]] absl::Status replace_file(FileSystem& files, const std::string& path,
                                        std::string_view text);

}  // namespace kvorum::storage
