// With everysec a segment is synced on a thread of its own, while the WAL thread goes on writing.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>

#include "absl/status/status.h"
#include "storage/disk/file_system.h"
#include "storage/disk/types.h"

namespace kvorum::storage {

// Syncs one open segment. Linux reports a write error to only one of two overlapping syncs, so
// they run one at a time, and all after a failed one fail too. Any thread.
class SegmentSyncer {
 public:
  struct Outcome {
    absl::Status status;
    uint64_t duration_us = 0;
  };

  // `monotonic_us` may be null: syncs are then not timed.
  SegmentSyncer(std::shared_ptr<File> file, uint64_t (*monotonic_us)());
  Outcome sync();
  // The next sync does this first, and fails if it fails.
  void precede_next_sync(std::function<absl::Status()> work);

 private:
  const std::shared_ptr<File> file_;
  uint64_t (*const monotonic_us_)();
  std::mutex mutex_;
  absl::Status status_;  // this and the next are guarded by mutex_
  std::function<absl::Status()> preceding_;
};

struct SyncJob {
  // Blocks on the disk. Call once.
  void run() { outcome = syncer->sync(); }

  std::shared_ptr<SegmentSyncer> syncer;
  uint64_t segment = 0;
  uint64_t end = 0;  // at a sector boundary, so that later writes leave the synced bytes alone
  Position last;     // the newest record before `end`
  SegmentSyncer::Outcome outcome = {};
};

}  // namespace kvorum::storage
