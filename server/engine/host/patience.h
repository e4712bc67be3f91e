// A clock for timeouts on other nodes. While this node's own loop is busy (it copies a value of 512
// MiB, say) or its process is stopped, their answers lie unread. So such a pause counts as a short
// one, and no node is given up because of it. Pure.
#pragma once

#include <algorithm>
#include <cstdint>

namespace kvorum::server {

class Patience {
 public:
  // Call it whenever the loop begins to read what has arrived. `now_us` is monotonic.
  void look(int64_t now_us) {
    us_ += std::min(now_us - looked_us_, kLongestTurnUs);
    looked_us_ = now_us;
  }
  int64_t us() const { return us_; }

 private:
  // The loop of an idle node turns every 100 ms.
  static constexpr int64_t kLongestTurnUs = 200'000;

  int64_t us_ = 0;
  int64_t looked_us_ = 0;
};

}  // namespace kvorum::server
