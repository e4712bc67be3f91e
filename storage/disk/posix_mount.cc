#include "storage/disk/posix_mount.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <filesystem>
#include <fstream>
#include <system_error>

#include "base/text.h"

namespace kvorum::storage {

// The kernel's own mount ids change with each mount namespace, so with each start by systemd. But
// these file systems make a folder in sysfs when they are mounted, with a new inode number.
std::string mount_id_of(const std::string& path, const std::string& sysfs) {
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0) return {};
  std::string device = base::concat(major(status.st_dev), ":", minor(status.st_dev));
  std::error_code error;
  const std::string name =
      std::filesystem::read_symlink(base::concat(sysfs, "/dev/block/", device), error).filename();
  if (error) return device;
  for (const char* type : {"ext4", "xfs", "f2fs"}) {
    const std::string folder = base::concat(sysfs, "/fs/", type, "/", name);
    if (::stat(folder.c_str(), &status) == 0) return base::concat(device, " ", status.st_ino);
  }
  return device;
}

bool may_use_reserved_blocks(uint32_t user, const std::string& uid_map) {
  uint64_t inside = 0, outside = 0, count = 0;
  std::ifstream(uid_map) >> inside >> outside >> count;
  return user == 0 && count == UINT32_MAX;  // only the first namespace has all ids
}

}  // namespace kvorum::storage
