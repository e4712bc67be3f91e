#include "server/archive/archive_hold.h"

#include <algorithm>

#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/persistence/cluster_storage.h"
#include "storage/log/wal.h"

namespace kvorum::server {

// A region may retire log before the first tick.
ArchiveHold::ArchiveHold(TaskContext& task) : task_(task) {
  if (!task.options.archive.empty()) pin_ = task.log.pins().add(storage::Lsn{0});
}

void ArchiveHold::tick(storage::Lsn archived) {
  // For a leader of release 0.7.0 without the option archive, which keeps no log for others.
  constexpr int64_t kFallbackHoldUs = 600'000'000;
  const bool uploads = !task_.options.archive.empty();
  if (!uploads && !task_.cluster->storage().any_member_has_archive()) {
    task_.cluster->storage().announce_archive_hold(storage::Lsn{0}, storage::Lsn{0});
    pin_.reset();
    untold_since_.reset();
    return;
  }
  if (pin_ == nullptr) pin_ = task_.log.pins().add(storage::Lsn{0});
  const Sample now{task_.clock.monotonic_us(), task_.log.commit().lsn};
  if (archived != storage::Lsn{0}) first_ = archived;
  task_.cluster->storage().announce_archive_hold(
      first_, uploads ? std::max(task_.log.wal().oldest_lsn(), lacked_.next()) : storage::Lsn{0});
  const std::optional<storage::Lsn> told = task_.cluster->storage().leaders_archive_hold();
  if (told != storage::Lsn{0}) {
    first_ = told.value_or(first_);
    untold_since_.reset();
  } else if (!untold_since_.has_value() ||
             now.time_us - untold_since_->time_us >= kFallbackHoldUs) {
    first_ = std::max(first_, untold_since_.value_or(Sample()).commit);
    untold_since_ = now;
  }
  *pin_ = first_.previous();
}

}  // namespace kvorum::server
