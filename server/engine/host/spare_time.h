// Divides the loop's time between commands and work that can wait: a snapshot's slices, and freeing
// what was flushed. Commands come first, but such work always gets a small share, as old log can
// only be removed when a snapshot is finished. A slice ends by the clock, not by a number of keys:
// a thousand keys may take ten times as long as another thousand. Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/host/host.h"

namespace kvorum::server {

class SpareTime {
 public:
  // How long a slice begins new pieces of work; on a busy machine the last one may take as long
  // again.
  static constexpr int64_t kSliceUs = 120;
  // While commands come, slices begin so far apart on average: in between the loop sleeps when it
  // has nothing to do, and leaves the processor to the threads that write the log.
  static constexpr int64_t kIntervalUs = 400;
  // Slices that were missed in this time may be made up for, one after the other: on a shared
  // machine the loop sleeps longer than it meant to.
  static constexpr int64_t kMadeUpUs = 2000;
  // A slice that is due waits until the sockets have nothing to execute, but no longer than until
  // this time has passed since the last one.
  static constexpr int64_t kMaxIntervalUs = 2000;
  // If commands wait for the end of the work, it gets at least a third of the loop's time, however
  // busy that is, but no more than kMaxSliceUs at once.
  static constexpr int64_t kAwaitedPart = 3;
  static constexpr int64_t kMaxSliceUs = 10'000;
  // Without commands for so long, slices follow each other.
  static constexpr int64_t kQuietUs = 20'000;

  explicit SpareTime(Host& host) : host_(host) {}

  // Call it at the beginning of each tick. `executed`: commands or records were executed since the
  // last one. `awaited`: commands wait for the end of such work, which then goes on as if there
  // were no other commands.
  void begin_tick(int64_t now_us, bool executed, bool awaited);
  // True if there is time for another piece of work, which should take some 10 µs.
  bool left();
  // How many were begun so far.
  uint64_t slices() const { return slices_; }
  // With work left: whether the next tick should come as soon as the loop has looked at its
  // sockets.
  bool more_at_once() const;

 private:
  Host& host_;
  int64_t now_us_ = 0;  // of this tick
  int64_t executed_us_ = INT64_MIN / 2;
  int64_t slice_us_ = INT64_MIN / 2;  // when the last slice began
  int64_t due_us_ = INT64_MIN / 2;    // from when on the next one may
  uint64_t slices_ = 0;
  bool without_pause_ = false;
  bool may_begin_ = false;
  int64_t length_us_ = kSliceUs;  // of this tick's slice
  int64_t slice_end_us_ = 0;      // by the stopwatch; 0: no slice is under way
};

}  // namespace kvorum::server
