// A client on the same machine sends its next request within microseconds, and falling asleep and
// waking up takes about as long. So the loop may first wait without sleeping, for as long as that
// pays. One thread.
#pragma once

#include <algorithm>
#include <cstdint>

namespace kvorum::server {

class ShortWait {
 public:
  static constexpr int64_t kLongestUs = 50;
  static constexpr int kMostSkipped = 1024;

  // Calls `has_event` until it is true, for at most kLongestUs. A client that is far away, or
  // needs this core, never answers so soon. So each wait without an event makes the next calls
  // return at once, about four times as many as before.
  template <class HasEvent, class NowUs>
  void wait(const HasEvent& has_event, const NowUs& now_us) {
    if (to_skip_ > 0) {
      --to_skip_;
      return;
    }
    for (const int64_t end_us = now_us() + kLongestUs; !has_event();) {
      if (now_us() < end_us) continue;
      to_skip_ = penalty_ = std::min(4 * penalty_ + 1, kMostSkipped);
      return;
    }
    penalty_ /= 2;
  }

 private:
  int penalty_ = 0, to_skip_ = 0;
};

}  // namespace kvorum::server
