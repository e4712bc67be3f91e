// How many cores this process may use, and how many threads suit them. Any thread; reads files.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace kvorum::server {

// The whole cores that the quotas of this process' control group and its parents allow, at least
// one; nullopt: there is no quota. `root` is put before the paths in /proc and /sys.
std::optional<int64_t> cores_of_quota(const std::string& root);

// The cores that the CPU affinity and the cgroup quota allow.
int64_t usable_cores();

// The default of `io-threads`.
int64_t io_threads_for(int64_t cores);

}  // namespace kvorum::server
