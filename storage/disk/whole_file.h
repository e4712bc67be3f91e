// Small files that are read and written at once. Blocks on the disk; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

[[nodiscard]] absl::StatusOr<uint64_t> size_of_file(FileSystem& files, const std::string& path);
[[nodiscard]] absl::StatusOr<std::string> read_whole_file(FileSystem& files,
                                                          const std::string& path);
// The first `max_bytes` of the file, or all of a shorter one.
[[nodiscard]] absl::StatusOr<std::string> read_file_start(FileSystem& files,
                                                          const std::string& path,
                                                          size_t max_bytes);
// Writes `text` at offset 0 and syncs the file, but not its directory.
[[nodiscard]] absl::Status write_and_sync(File& file, std::string_view text);
// Replaces the file atomically and durably, through the temporary file `path` + ".tmp".
[[nodiscard]] absl::Status replace_file(FileSystem& files, const std::string& path,
                                        std::string_view text);

}  // namespace kvorum::storage
