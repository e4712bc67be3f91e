#include "server/shell/process/control_groups.h"

#include <algorithm>
#include <fstream>

#include "base/text.h"

namespace kvorum::server {

namespace {

// 0 if the file is missing, or says "max".
uint64_t cgroup_number(const std::string& path) {
  uint64_t number = 0;
  std::ifstream(path) >> number;
  return number;
}

std::optional<CgroupMemory> memory_of_group(const std::string& directory) {
  constexpr uint64_t kUnlimitedBytes = uint64_t{1} << 62;  // version 1 writes nearly 2^63
  uint64_t limit = cgroup_number(directory + "/memory.max");
  const bool version_1 = limit == 0;
  if (version_1) limit = cgroup_number(directory + "/memory.limit_in_bytes");
  if (limit == 0) return std::nullopt;
  uint64_t used =
      cgroup_number(directory + (version_1 ? "/memory.usage_in_bytes" : "/memory.current"));
  std::ifstream figures(directory + "/memory.stat");
  std::string name;
  for (uint64_t bytes = 0; figures >> name >> bytes;) {
    const bool cache =
        version_1 ? name == "total_active_file" || name == "total_inactive_file"
                  : name == "active_file" || name == "inactive_file" || name == "slab_reclaimable";
    if (cache) used -= std::min(used, bytes);
    // In version 1, the lowest limit of all parents, also of those that a container cannot see.
    if (name == "hierarchical_memory_limit" && bytes != 0) limit = std::min(limit, bytes);
  }
  if (limit >= kUnlimitedBytes) return std::nullopt;
  return CgroupMemory{.used_bytes = used, .limit_bytes = limit};
}

}  // namespace

std::vector<std::string> cgroup_directories(const std::string& root, std::string_view controller) {
  std::vector<std::string> directories;
  std::ifstream groups(root + "/proc/self/cgroup");
  // "0::/path", or "3:cpu,cpuacct:/path" in version 1.
  for (std::string line; std::getline(groups, line);) {
    const size_t first = line.find(':'), second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const auto names = base::split(controllers, ",");
    if (!names.empty() && std::ranges::find(names, controller) == names.end()) continue;
    const std::string mount = base::concat(root, "/sys/fs/cgroup/", controllers);
    // In a container the path may be the host's, with the container's own group at the top.
    for (std::string path = line.substr(second + 1);; path.resize(path.rfind('/'))) {
      directories.push_back(mount + path);
      if (path.find('/') == std::string::npos) break;
    }
  }
  return directories;
}

std::optional<CgroupMemory> read_cgroup_memory(const std::string& root) {
  std::optional<CgroupMemory> fullest;
  double highest_ratio = -1;
  for (const std::string& directory : cgroup_directories(root, "memory")) {
    const std::optional<CgroupMemory> memory = memory_of_group(directory);
    if (!memory.has_value() || memory->used_ratio() <= highest_ratio) continue;
    highest_ratio = memory->used_ratio();
    fullest = memory;
  }
  return fullest;
}

}  // namespace kvorum::server
