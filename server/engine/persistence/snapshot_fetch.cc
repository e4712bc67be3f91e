#include "server/engine/persistence/snapshot_fetch.h"

#include <memory>

#include "base/text.h"
#include "storage/snapshot/snapshot_reader.h"

namespace kvorum::server {

using storage::Lsn;

// A cut in the newer half of the log frees enough to be worth the transfer, and often spares the
// leader a snapshot of its own.
void SnapshotFetch::want(bool short_of_room) {
  const Lsn stored = retention_.newest_lsn();
  const Lsn middle{(stored.value() + task_.log.applied().lsn.value()) / 2};
  if (short_of_room) {
    wanted_ = stored.next();
  } else if (wanted_ == Lsn{0}) {
    wanted_ = middle.next();
  }
}

Lsn SnapshotFetch::wanted() const { return damaged_ ? retention_.newest_lsn() : wanted_; }

void SnapshotFetch::arrived() {
  wanted_ = Lsn{0};
  damaged_ = false;
  verified_us_ = task_.clock.monotonic_us();
  ++arrivals_;
}

void SnapshotFetch::tick() {
  const int64_t now_us = task_.clock.monotonic_us();
  if (verified_us_ == 0) verified_us_ = now_us;
  if (retention_.newest() == nullptr || now_us - verified_us_ < kCheckIntervalUs) return;
  verified_us_ = now_us;
  const auto snapshot = retention_.pin(*retention_.newest());
  const auto status = std::make_shared<absl::Status>();
  // A witness uploads nothing, so that thread is free. The background thread has to measure the
  // disk.
  task_.host.run(
      Lane::kArchiveBulk,
      [&files = task_.host.file_system(), path = snapshot->path, status] {
        *status = storage::verify_snapshot(files, path).status();
      },
      [this, snapshot, status, arrivals = arrivals_] {
        if (status->ok() || arrivals != arrivals_) return;
        damaged_ = true;
        task_.host.log(LogLevel::kError,
                       base::concat("ALARM: this witness's snapshot cannot be read: ",
                                    status->message(), "; asking the leader for another one"));
      });
}

}  // namespace kvorum::server
