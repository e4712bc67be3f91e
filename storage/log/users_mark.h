// An empty file that says that the data in its directory has users. A server listens while it
// loads, and must know beforehand that it may not let clients in by its configuration alone. Blocks
// on the disk.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

inline constexpr std::string_view kUsersMarkName = "has-users";

// True, too, if that cannot be told.
[[nodiscard]] bool has_users_mark(FileSystem& files, const std::string& directory);
[[nodiscard]] absl::Status put_users_mark(FileSystem& files, const std::string& directory);
[[nodiscard]] absl::Status remove_users_mark(FileSystem& files, const std::string& directory);

}  // namespace kvorum::storage
