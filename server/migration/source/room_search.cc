#include "server/migration/source/room_search.h"

#include "server/engine/persistence/persistence.h"

namespace kvorum::server {

// The free space does not show a quota, so something is written as well.
bool RoomSearch::found() {
  constexpr size_t kTrialBytes = size_t{64} << 10;
  constexpr int64_t kPauseUs = 500'000;
  if (trial_.has_value()) {
    if (trial_->status().ok()) return trial_->written();
    trial_.reset();
    next_trial_us_ = task_.clock.monotonic_us() + kPauseUs;
  }
  if (task_.clock.monotonic_us() >= next_trial_us_ &&
      persistence_.room().log_room_bytes() > bytes_) {
    trial_.emplace(task_.host, path_, /*memory_bytes=*/0);
    trial_->add(std::string(kTrialBytes, 'x'));
  }
  return false;
}

}  // namespace kvorum::server
