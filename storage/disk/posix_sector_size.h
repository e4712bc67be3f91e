// Finds out in which units Linux and the disk below it write a file. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "storage/disk/file_system.h"

namespace kvorum::storage {

// Sizes in bytes; 0: unknown.
struct DeviceFacts {
  uint64_t physical_sector = 0;  // the largest among the device and its underlying devices
  uint64_t block = 0;            // of the file system, if it lies on that device
  uint64_t direct_unit = 0;      // to which direct writes have to be aligned
  uint64_t page = 0;
  bool shifted = false;  // the partition or volume begins inside a physical sector
};

// `path` is an existing file.
[[nodiscard]] DeviceFacts device_facts(const std::string& path);
// Adds what a block device's folder in sysfs tells, such as /sys/dev/block/8:1.
void read_block_device(const std::string& folder, DeviceFacts& facts);

// Returns the largest size in `facts`, at least 4 KiB. The kernel writes whole pages and blocks, so
// it rewrites all their sectors, however small these are.
[[nodiscard]] SectorSize choose_sector_size(const DeviceFacts& facts);
// Why aligned file offsets may be misaligned on the disk; empty if there is no such reason.
[[nodiscard]] std::string_view misalignment(const DeviceFacts& facts);

}  // namespace kvorum::storage
