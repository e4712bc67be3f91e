#include "server/cluster/leadership/disk_watch.h"

#include <algorithm>
#include <utility>

namespace kvorum::server {
namespace {

constexpr int64_t kPauseUs = 10'000'000;

}  // namespace

// The write under way is slow, and the others' disks were not.
bool DiskWatch::lags(const Observation& seen) {
  if (newest_.lsn != seen.last) newest_ = {.lsn = seen.last, .made_us = seen.now_us};
  if (newest_.elsewhere_us == 0 && seen.elsewhere >= newest_.lsn) {
    newest_.elsewhere_us = seen.now_us;
  }
  if (seen.write_started_us != write_us_) {
    write_us_ = seen.write_started_us;
    awaited_ = newest_;
    watched_us_ = 0;
  }
  if (write_us_ == 0) return false;
  if (awaited_.elsewhere_us == 0 && seen.elsewhere >= awaited_.lsn) {
    awaited_.elsewhere_us = seen.now_us;
  }
  return awaited_.elsewhere_us != 0 && watched_us_ > seen.election_timeout_us / 8 &&
         seen.now_us - write_us_ > 8 * (awaited_.elsewhere_us - awaited_.made_us);
}

bool DiskWatch::look(const Observation& seen) {
  const int64_t window_us = 10 * seen.election_timeout_us;
  // A long time between two calls counts as a short one. The loop was busy, and may not have
  // seen the write end yet; or another node has led.
  const int64_t passed_us =
      std::min(seen.now_us - std::exchange(looked_us_, seen.now_us), seen.election_timeout_us / 8);
  watched_us_ += passed_us;
  const bool lag = lags(seen);
  const int64_t late_us = std::min(passed_us, watched_us_ - seen.election_timeout_us / 8);
  lag_us_ += (lag ? late_us : 0) - lag_us_ * passed_us / window_us;
  const bool stuck = watched_us_ > 2 * seen.election_timeout_us;
  return lag && (stuck || lag_us_ > window_us / 2) && seen.now_us >= next_us_;
}

void DiskWatch::handed_over(int64_t now_us) {
  next_us_ = now_us + kPauseUs;
  lag_us_ = 0;
}

}  // namespace kvorum::server
