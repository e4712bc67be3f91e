#include "server/engine/host/spare_time.h"

#include <algorithm>

namespace kvorum::server {

void SpareTime::begin_tick(int64_t now_us, bool executed, bool awaited) {
  now_us_ = now_us;
  if (executed) executed_us_ = now_us;
  without_pause_ = awaited || now_us - executed_us_ >= kQuietUs;
  may_begin_ =
      without_pause_ || now_us - slice_us_ >= kMaxIntervalUs || (now_us >= due_us_ && !executed);
  const int64_t others_us = now_us - slice_us_ - length_us_;
  length_us_ =
      awaited ? std::clamp(others_us / (kAwaitedPart - 1), kSliceUs, kMaxSliceUs) : kSliceUs;
  slice_end_us_ = 0;
}

bool SpareTime::left() {
  if (!may_begin_) return false;
  const int64_t stopwatch_us = host_.stopwatch_us();
  if (slice_end_us_ == 0) {
    ++slices_;
    slice_us_ = now_us_;
    due_us_ = std::max(due_us_, now_us_ - kMadeUpUs) + kIntervalUs;
    slice_end_us_ = stopwatch_us + length_us_;
  }
  may_begin_ = stopwatch_us < slice_end_us_;
  return may_begin_;
}

bool SpareTime::more_at_once() const { return without_pause_ || now_us_ >= due_us_; }

}  // namespace kvorum::server
