// Tells a loop that hangs from one that is busy. Restarting a busy node would only add the time to
// load. Pure; one thread.
#pragma once

#include <cstdint>
#include <utility>

namespace kvorum::server {

class StallWatch {
 public:
  static constexpr int kLimitSeconds = 60;

  // Call it once per second with the processor time of the loop's thread. Even an idle loop uses
  // some. Calls are counted, not time: while the whole process is stopped, none come.
  void look(int64_t cpu_ns) {
    seconds_ = std::exchange(cpu_ns_, cpu_ns) == cpu_ns ? seconds_ + 1 : 0;
  }
  bool hangs() const { return seconds_ >= kLimitSeconds; }

 private:
  int64_t cpu_ns_ = -1;
  int64_t seconds_ = 0;
};

}  // namespace kvorum::server
