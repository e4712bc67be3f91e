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
  }
  if (write_us_ == 0) return false;
  if (awaited_.elsewhere_us == 0 && seen.elsewhere >= awaited_.lsn) {
    awaited_.elsewhere_us = seen.now_us;
  }
  const int64_t age_us = seen.now_us - write_us_;
  return awaited_.elsewhere_us != 0 && age_us > seen.election_timeout_us / 8 &&
         age_us > 8 * (awaited_.elsewhere_us - awaited_.made_us);
}

bool DiskWatch::look(const Observation& seen) {
  const bool lag = lags(seen);
  const int64_t window_us = 10 * seen.election_timeout_us;
  // A long time between two calls counts as a short one: another node may have led meanwhile.
  const int64_t passed_us =
      std::min(seen.now_us - std::exchange(looked_us_, seen.now_us), seen.election_timeout_us / 8);
  lag_us_ += (lag ? passed_us : 0) - lag_us_ * passed_us / window_us;
  const bool stuck = seen.now_us - write_us_ > 2 * seen.election_timeout_us;
  return lag && (stuck || lag_us_ > window_us / 2) && seen.now_us >= next_us_;
}

void DiskWatch::handed_over(int64_t now_us) {
  next_us_ = now_us + kPauseUs;
  lag_us_ = 0;
}

}  // namespace kvorum::server
