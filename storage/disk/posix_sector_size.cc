#include "storage/disk/posix_sector_size.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "base/text.h"

namespace kvorum::storage {
namespace {

// What nearly all disks have, and more than the others have.
constexpr uint64_t kUsualSectorBytes = 4096;
constexpr int kMostDeviceLayers = 8;

// 0 if the file is missing.
int64_t number_in_file(const std::string& path) {
  int64_t number = 0;
  std::ifstream(path) >> number;
  return number;
}

// The kernel passes the sector size up through device mapper and RAID, but some layers, such as
// caches, name their own. So the devices below are asked too.
uint64_t physical_sector_of(const std::string& folder, int layers_left) {
  // A partition has no queue of its own, and its folder lies in that of its disk.
  const std::string disk = number_in_file(folder + "/partition") > 0 ? folder + "/.." : folder;
  auto bytes = static_cast<uint64_t>(
      std::max<int64_t>(0, number_in_file(disk + "/queue/physical_block_size")));
  if (layers_left == 0) return bytes;
  std::error_code error;
  for (std::filesystem::directory_iterator below(disk + "/slaves", error), end;
       !error && below != end; below.increment(error)) {
    bytes = std::max(bytes, physical_sector_of(below->path().string(), layers_left - 1));
  }
  return bytes;
}

}  // namespace

void read_block_device(const std::string& folder, DeviceFacts& facts) {
  facts.physical_sector = physical_sector_of(folder, kMostDeviceLayers);
  facts.shifted = number_in_file(folder + "/alignment_offset") != 0;
}

DeviceFacts device_facts(const std::string& path) {
  DeviceFacts facts;
  facts.page = static_cast<uint64_t>(::sysconf(_SC_PAGESIZE));
  struct statx status {};
#ifdef STATX_DIOALIGN
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_DIOALIGN, &status) != 0) return facts;
  if ((status.stx_mask & STATX_DIOALIGN) != 0) facts.direct_unit = status.stx_dio_offset_align;
#else
  if (::statx(AT_FDCWD, path.c_str(), 0, 0, &status) != 0) return facts;
#endif
  read_block_device(
      base::concat("/sys/dev/block/", status.stx_dev_major, ":", status.stx_dev_minor), facts);
  // Without a device, as with NFS or ZFS, the "block" is only the size that is fastest.
  struct statvfs system {};
  if (facts.physical_sector != 0 && ::statvfs(path.c_str(), &system) == 0) {
    facts.block = system.f_frsize;
  }
  return facts;
}

SectorSize choose_sector_size(const DeviceFacts& facts) {
  const uint64_t largest = std::max(
      {facts.physical_sector, facts.block, facts.direct_unit, facts.page, kUsualSectorBytes});
  SectorSize size;
  size.bytes = std::bit_ceil(largest);
  if (facts.physical_sector == 0) {
    size.source = "the device does not tell its own";
  } else if (facts.physical_sector == size.bytes) {
    size.source = "as the device says";
  } else {
    size.source = base::concat("the device has ", facts.physical_sector,
                               ", but the kernel writes whole pages and blocks");
  }
  return size;
}

std::string_view misalignment(const DeviceFacts& facts) {
  if (facts.shifted) return "the partition or volume begins inside a sector";
  if (facts.block != 0 && facts.block < facts.physical_sector) {
    return "the file system's blocks are smaller than a sector";
  }
  return {};
}

}  // namespace kvorum::storage
