// An empty marker file: the data in this directory has ACL users. A server listens while it loads,
// and must know beforehand that its configuration alone cannot admit clients. Blocks on the disk.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "storage/disk/file_system.h"

namespace kvorum::storage {

inline constexpr std::string_view kUsersMarkName = "has-users";

// Also true if the check fails.
[[nodiscard]] bool has_users_mark(FileSystem& files, const std::string& directory);
[[nodiscard]] absl::Status put_users_mark(FileSystem& files, const std::string& directory);
[[nodiscard]] absl::Status remove_users_mark(FileSystem& files, const std::string& directory);

}  // namespace kvorum::storage
