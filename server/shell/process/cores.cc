#include "server/shell/process/cores.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>

#include "server/shell/process/control_groups.h"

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
  for (const std::string& directory : cgroup_directories(root, "cpu")) {
    const std::optional<int64_t> cores = cores_of_group(directory);
    if (cores && (!least || *cores < *least)) least = cores;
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
