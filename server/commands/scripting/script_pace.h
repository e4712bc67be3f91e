// Lets the loop catch up after scripts have held it for long. Further scripts wait, so a pipeline
// of them does not shut other clients out. And waiters are not served yet: their clients may have
// left meanwhile, and an element given to one of those would be lost. Pure.
#pragma once

#include <cstdint>

namespace kvorum::server {

class ScriptPace {
 public:
  void script_ran(int64_t duration_us) {
    since_tick_us_ += duration_us;
    if (tick_due()) ticks_until_read_ = kTicksAroundPoll;
  }
  void tick() {
    since_tick_us_ = 0;
    if (ticks_until_read_ > 0) --ticks_until_read_;
  }

  bool tick_due() const { return since_tick_us_ >= kLongUs; }
  // What has arrived during long scripts may still be in the sockets.
  bool input_unread() const { return ticks_until_read_ > 0; }

 private:
  static constexpr int64_t kLongUs = 100'000;
  // The loop ticks at most three times between two polls.
  static constexpr int kTicksAroundPoll = 4;

  int64_t since_tick_us_ = 0;
  int ticks_until_read_ = 0;
};

}  // namespace kvorum::server
