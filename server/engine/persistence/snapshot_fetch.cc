#include "server/engine/persistence/snapshot_fetch.h"

#include <algorithm>
#include <memory>

#include "base/text.h"
#include "server/engine/log/disk_writer.h"
#include "storage/log/log_reader.h"
#include "storage/log/wal.h"
#include "storage/snapshot/snapshot_reader.h"

namespace kvorum::server {

using storage::Lsn;

namespace {

absl::Status read_to_end(storage::LogReader& log) {
  constexpr size_t kSliceBytes = 512 << 10;
  storage::LogReader::Slice slice;
  absl::StatusOr<bool> more = true;
  while (more.value_or(false)) more = log.read_some(kSliceBytes, slice);
  // kAborted: a new leader has replaced records meanwhile.
  return absl::IsAborted(more.status()) ? absl::OkStatus() : more.status();
}

}  // namespace

void SnapshotFetch::fetch_what_is_due(uint64_t changes) {
  check_files_if_due();
  const bool disk_is_full = task_.log.disk().waits_for_room();
  if (retention_.snapshot_is_futile() || (!disk_is_full && room_.plan_has_room(0)))
    room_.end_need_for_snapshot();
  if (changes == 0) return;
  const bool urgent = room_.needs_snapshot() || disk_is_full;
  if (!urgent && (schedule_.rests_after_failure() ||
                  schedule_.due(changes, /*frees_room=*/false) == SnapshotSchedule::Due::kNo))
    return;
  if (room_.plan().spare_to_give > 0 && room_.plan().snapshot_fits)
    retention_.release_spares(room_.plan().spare_to_give);
  want(urgent);
}

// A cut in the newer half of the log frees enough to be worth the transfer, and often spares the
// leader a snapshot of its own.
void SnapshotFetch::want(bool urgent) {
  const Lsn stored = retention_.newest_lsn();
  const Lsn middle{(stored.value() + task_.log.applied().lsn.value()) / 2};
  if (urgent) {
    wanted_ = stored.next();
  } else if (wanted_ == Lsn{0}) {
    wanted_ = middle.next();
  }
}

Lsn SnapshotFetch::wanted() const { return damaged() ? repair_from_ : wanted_; }

void SnapshotFetch::arrived() {
  room_.end_need_for_snapshot();
  wanted_ = Lsn{0};
  if (retention_.newest_lsn() >= repair_from_) repair_from_ = Lsn{0};
  verified_us_ = task_.clock.monotonic_us();
  ++arrivals_;
  schedule_.snapshot_ended(absl::OkStatus());
  schedule_.draw_limit();
  room_.look_again();
}

void SnapshotFetch::check_files_if_due() {
  const int64_t now_us = task_.clock.monotonic_us();
  if (verified_us_ == 0) verified_us_ = now_us;
  if (checking_ || damaged() || (!suspects_ && now_us - verified_us_ < kCheckIntervalUs)) return;
  verified_us_ = now_us;
  suspects_ = false;
  check_files();
}

void SnapshotFetch::check_files() {
  storage::Wal& wal = task_.log.wal();
  const auto snapshot =
      retention_.newest() == nullptr ? nullptr : retention_.pin(*retention_.newest());
  const Lsn first = retention_.newest_lsn().next();
  const auto log =
      first > wal.written().lsn
          ? nullptr
          : std::make_shared<storage::LogReader>(task_.host.file_system(), wal.plan(first), first);
  const auto status = std::make_shared<absl::Status>();
  checking_ = true;
  // A witness uploads nothing, so that thread is free. The background thread has to measure the
  // disk.
  task_.host.run(
      Lane::kArchiveBulk,
      [&files = task_.host.file_system(), path = snapshot == nullptr ? "" : snapshot->path, log,
       status] {
        if (!path.empty()) *status = storage::verify_snapshot(files, path).status();
        if (log != nullptr) status->Update(read_to_end(*log));
      },
      [this, snapshot, status, arrivals = arrivals_] {
        checking_ = false;
        if (status->ok() || arrivals != arrivals_) return;
        repair_from_ = std::max(task_.log.applied().lsn, retention_.newest_lsn());
        task_.host.log(LogLevel::kError,
                       base::concat("ALARM: this witness's copy of the data cannot be read: ",
                                    status->message(), "; asking the leader for a snapshot"));
      });
}

}  // namespace kvorum::server
