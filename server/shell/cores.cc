#include "server/shell/cores.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string_view>

#include "base/text.h"

namespace kvorum::server {

namespace {

// Version 2 of control groups has "QUOTA PERIOD" in one file, version 1 has a file for each. No
// quota is "max" or -1.
std::optional<int64_t> cores_of_group(const std::string& directory) {
  int64_t quota_us = 0, period_us = 0;
  if (std::ifstream both(directory + "/cpu.max"); both.is_open()) {
    both >> quota_us >> period_us;
  } else {
    std::ifstream(directory + "/cpu.cfs_quota_us") >> quota_us;
    std::ifstream(directory + "/cpu.cfs_period_us") >> period_us;
  }
  if (quota_us <= 0 || period_us <= 0) return std::nullopt;
  return std::max<int64_t>(quota_us / period_us, 1);
}

}  // namespace

std::optional<int64_t> cores_of_quota(const std::string& root) {
  std::optional<int64_t> least;
  std::ifstream groups(root + "/proc/self/cgroup");
  // "0::/path", or "3:cpu,cpuacct:/path" in version 1.
  for (std::string line; std::getline(groups, line);) {
    const size_t first = line.find(':'), second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    const auto names = base::split(controllers, ",");
    if (!names.empty() && std::ranges::find(names, "cpu") == names.end()) continue;
    const std::string mount = base::concat(root, "/sys/fs/cgroup/", controllers);
    // In a container the path may be the host's, with the container's own group at the top.
    for (std::string path = line.substr(second + 1);; path.resize(path.rfind('/'))) {
      const std::optional<int64_t> cores = cores_of_group(mount + path);
      if (cores && (!least || *cores < *least)) least = cores;
      if (path.find('/') == std::string::npos) break;
    }
  }
  return least;
}

int64_t usable_cores() {
  cpu_set_t allowed;
  // The call fails on a machine with more cores than the set has bits.
  const int64_t cores = sched_getaffinity(0, sizeof(allowed), &allowed) == 0
                            ? CPU_COUNT(&allowed)
                            : sysconf(_SC_NPROCESSORS_ONLN);
  return std::min(cores, cores_of_quota("").value_or(cores));
}

int64_t io_threads_for(int64_t cores) {
  // One core is left to the log's thread and the kernel. A few threads are enough to keep the
  // commands' thread busy, and each further one makes the batches smaller.
  constexpr int64_t kMost = 8;
  return std::clamp<int64_t>(cores - 1, 1, kMost);
}

}  // namespace kvorum::server
