// The wall clock of one node, which the nemesis steps. The node runs with shifted_clock.cc.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "tests/integration/process.h"

namespace kvorum::chaos {

inline constexpr int64_t kHourMs = 3'600'000;
inline constexpr int64_t kYearMs = 365 * 24 * kHourMs;

// The machine's own wall clock, in Unix milliseconds.
inline int64_t true_ms() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
}

// Any thread.
class WallClock {
 public:
  // `path`: a file that this object makes and the node reads. It has to stay as long as either of
  // them runs.
  explicit WallClock(std::string path);
  ~WallClock();
  WallClock(const WallClock&) = delete;
  WallClock& operator=(const WallClock&) = delete;

  // What the node's process needs to have this clock.
  integration::Process::Environment environment() const;

  // How far the clock is ahead of the machine's from now on; 0: not at all.
  void shift(int64_t milliseconds);

 private:
  const std::string path_;
  int64_t* shift_ns_ = nullptr;  // in the file
};

}  // namespace kvorum::chaos
