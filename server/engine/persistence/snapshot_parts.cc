#include "server/engine/persistence/snapshot_parts.h"

namespace kvorum::server {

SnapshotParts::SnapshotParts(Host& host, RecordLog& log, Persistence& persistence,
                             storage::Lsn at_least, Open open)
    : host_(host),
      log_(log),
      persistence_(persistence),
      cut_(at_least),
      pin_(log.pins().add(at_least)),
      open_(std::move(open)) {
  find_snapshot();
}

std::optional<std::string> SnapshotParts::next() {
  if (!parts_.has_value() && status_.ok()) find_snapshot();
  if (!parts_.has_value()) return std::nullopt;
  if (parts_->made()) snapshot_ = nullptr;
  return parts_->next();
}

// A snapshot begins only when the log's newest membership is applied, and ends only when its cut is
// committed.
bool SnapshotParts::waits_for_commit() const {
  if (parts_.has_value() || log_.commit() >= log_.last()) return false;
  return !persistence_.writes_snapshot() ||
         (persistence_.snapshot_waits_for_log() && log_.commit() < log_.applied());
}

void SnapshotParts::find_snapshot() {
  snapshot_ = persistence_.retention().lend_snapshot(cut_);
  if (snapshot_ != nullptr) {
    cut_ = snapshot_->lsn;
    if (pin_ != nullptr) *pin_ = cut_;
    parts_.emplace(host_, [open = open_, path = snapshot_->path] { return open(path); });
    return;
  }
  if (persistence_.snapshot_in_progress() || log_.applied().lsn < cut_) return;
  if (std::exchange(asked_, true)) {
    status_ = absl::UnavailableError("the snapshot for the copy could not be written");
  } else {
    status_ = persistence_.start_snapshot();
  }
}

}  // namespace kvorum::server
