// A time budget for background work on the loop, after which clients are served again.
#pragma once

#include <cstdint>

#include "server/engine/host/host.h"

namespace kvorum::server {

class TimeSlice {
 public:
  TimeSlice(Host& host, int64_t length_us)
      : host_(host), end_us_(host.stopwatch_us() + length_us) {}

  // Call it after each piece of work. `steps`: its size, counted in small changes. The clock is
  // read only now and then.
  bool over(size_t steps = 1) {
    constexpr size_t kStepsPerLook = 128;
    steps_ += steps;
    if (!over_ && steps_ >= kStepsPerLook) {
      steps_ = 0;
      over_ = host_.stopwatch_us() >= end_us_;
    }
    return over_;
  }

 private:
  Host& host_;
  const int64_t end_us_;
  size_t steps_ = 0;
  bool over_ = false;
};

}  // namespace kvorum::server
