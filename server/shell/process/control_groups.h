// The control groups (cgroups) of this process, in version 1 or 2. Any thread; reads files. `root`
// is put before the paths in /proc and /sys.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kvorum::server {

// The directories of this cgroup and its parents for a controller such as "cpu"; not all may exist.
std::vector<std::string> cgroup_directories(const std::string& root, std::string_view controller);

struct CgroupMemory {
  uint64_t used_bytes = 0;  // without the caches that the kernel frees before it kills
  uint64_t limit_bytes = 0;

  double used_ratio() const {
    return static_cast<double>(used_bytes) / static_cast<double>(limit_bytes);
  }
};

// The memory use of the group that is nearest to its limit; nullopt: no group has a limit.
std::optional<CgroupMemory> read_cgroup_memory(const std::string& root);

}  // namespace kvorum::server
