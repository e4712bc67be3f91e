// Distinguishes a hung event loop from a busy one, for the liveness check: restarting a busy node
// would only add its loading time. Pure; one thread.
#pragma once

#include <cstdint>
#include <utility>

namespace kvorum::server {

class StallWatch {
 public:
  static constexpr int kLimitSeconds = 60;

  // Call once per second with the CPU time of the loop's threads, which grows even when idle.
  // Counts calls rather than time, so a suspended process does not appear hung.
  void look(int64_t cpu_ns) {
    seconds_ = std::exchange(cpu_ns_, cpu_ns) == cpu_ns ? seconds_ + 1 : 0;
  }
  bool hangs() const { return seconds_ >= kLimitSeconds; }

 private:
  int64_t cpu_ns_ = -1;
  int64_t seconds_ = 0;
};

}  // namespace kvorum::server
