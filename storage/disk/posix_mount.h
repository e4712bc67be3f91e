// What Linux tells about a mounted file system, beyond stat(). Any thread.
#pragma once

#include <cstdint>
#include <string>

namespace kvorum::storage {

// See FileSystem::mount_id. `sysfs`: the mount point of sysfs.
[[nodiscard]] std::string mount_id_of(const std::string& path, const std::string& sysfs);

// File systems reserve blocks for root, but not for the root of a user namespace. `uid_map` is the
// path of this process's map of user ids.
[[nodiscard]] bool may_use_reserved_blocks(uint32_t user, const std::string& uid_map);

}  // namespace kvorum::storage
