#include "server/engine/persistence/snapshot_schedule.h"

#include <algorithm>

#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/save_rules.h"
#include "storage/log/wal.h"

namespace kvorum::server {

namespace {
// How long to wait after a snapshot has failed.
constexpr int64_t kMinRetryUs = 1'000'000;
constexpr int64_t kMaxRetryUs = 30'000'000;
}  // namespace

void SnapshotSchedule::tick() {
  if (task_.options.memory_limit != 0)
    largest_data_bytes_ = std::max(largest_data_bytes_, task_.keyspace().kept_bytes());
}

void SnapshotSchedule::snapshot_ended(const absl::Status& status) {
  last_ok_ = status.ok();
  if (!last_ok_) failed_us_ = task_.host.monotonic_us();
  const bool disk_failed = !last_ok_ && !absl::IsAborted(status);
  retry_us_ = disk_failed ? std::clamp(2 * retry_us_, kMinRetryUs, kMaxRetryUs) : 0;
}

bool SnapshotSchedule::rests_after_failure() const {
  return !last_ok_ && task_.clock.monotonic_us() - failed_us_ < retry_us_;
}

SnapshotSchedule::Due SnapshotSchedule::due(uint64_t changes, bool frees_room) const {
  if (backlog_needs_the_room()) return Due::kNo;
  if (task_.log.disk().waits_for_room()) {
    const bool retries = task_.clock.monotonic_us() - failed_us_ >= kMaxRetryUs;
    return frees_room || retries ? Due::kNow : Due::kNo;
  }
  const auto exceeds = [this](uint64_t bytes, uint64_t limit) {
    return bytes > limit / 100 * limit_percent_;
  };
  if (exceeds(retention_.bytes_to_free(), room_.plan().snapshot_at)) return Due::kNow;
  if (task_.options.snapshot_wal_size != 0) {
    const uint64_t log_bytes = task_.log.wal().bytes_since(retention_.newest_lsn());
    const uint64_t limit = std::max(task_.options.snapshot_wal_size, retention_.newest_bytes());
    // The next start replays the log, so it may only double while the snapshot waits.
    if (exceeds(log_bytes, limit)) return exceeds(log_bytes / 2, limit) ? Due::kNow : Due::kInTurn;
    // The other rules would cost a witness a transfer of all data, for a few records.
    if (!task_.options.role().takes_snapshots) return Due::kNo;
  }
  if (has_shrunk_to_maxmemory()) return Due::kInTurn;
  return save_rule_applies(task_.options, retention_.newest_age_ms(), changes) ? Due::kInTurn
                                                                               : Due::kNo;
}

bool SnapshotSchedule::backlog_needs_the_room() const {
  return retention_.backlog_bytes() > retention_.bytes_to_free() &&
         room_.log_left() / 2 < room_.snapshot_bytes() && !task_.log.disk().waits_for_room() &&
         retention_.bytes_to_free() < room_.snapshot_bytes();
}

// Drawn at random: the nodes of a cluster have the same log, and not every snapshot can wait for
// its turn.
void SnapshotSchedule::draw_limit() { limit_percent_ = 75 + task_.host.random() % 26; }

// A start goes through every size that the data has had since the snapshot. After maxmemory was
// lowered, the next start may have a lower memory-limit.
bool SnapshotSchedule::has_shrunk_to_maxmemory() const {
  const uint64_t most = task_.options.maxmemory;
  return most != 0 && largest_data_bytes_ > most + most / 4 &&
         task_.keyspace().kept_bytes() < most + most / 10;
}

}  // namespace kvorum::server
