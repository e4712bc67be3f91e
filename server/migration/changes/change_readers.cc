#include "server/migration/changes/change_readers.h"

#include <algorithm>

namespace kvorum::server {

std::shared_ptr<ChangeCursor> ChangeReaders::cursor_at(const ChangePosition& position) {
  // Each may hold 3 MiB of the log.
  constexpr size_t kMostIdleCursors = 32;
  const int64_t now_us = node_.clock().monotonic_us();
  auto oldest = cursors_.end();
  size_t idle = 0;
  for (auto each = cursors_.begin(); each != cursors_.end(); ++each) {
    if (!each->idle()) continue;
    if (each->cursor->position() == position && each->cursor->error().empty()) {
      each->used_us = now_us;
      return each->cursor;
    }
    if (idle++ == 0 || each->used_us < oldest->used_us) oldest = each;
  }
  if (idle >= kMostIdleCursors) cursors_.erase(oldest);
  cursors_.push_back({std::make_shared<ChangeCursor>(node_, position), now_us});
  return cursors_.back().cursor;
}

std::shared_ptr<SnapshotCursor> ChangeReaders::begin_snapshot() {
  const auto reading = std::count_if(snapshots_.begin(), snapshots_.end(),
                                     [](const auto& each) { return !each.cursor->ended(); });
  if (static_cast<size_t>(reading) >= kMaxSnapshots) return nullptr;
  if (snapshots_.size() >= 2 * kMaxSnapshots) {
    std::erase_if(snapshots_, [](const auto& each) { return each.cursor->ended(); });
  }
  snapshots_.push_back({std::make_shared<SnapshotCursor>(node_, node_.host().random()),
                        node_.clock().monotonic_us()});
  return snapshots_.back().cursor;
}

std::shared_ptr<SnapshotCursor> ChangeReaders::snapshot_at(const SnapshotPosition& position) {
  for (auto& each : snapshots_) {
    if (each.cursor->id() != position.reader || !each.cursor->has_step(position.step)) continue;
    each.used_us = node_.clock().monotonic_us();
    return each.cursor;
  }
  return nullptr;
}

void ChangeReaders::tick() {
  const auto is_left = [now_us = node_.clock().monotonic_us()](auto& each) {
    constexpr int64_t kKeptUs = 60'000'000;
    if (!each.idle()) each.used_us = now_us;
    return now_us - each.used_us > kKeptUs;
  };
  cursors_.erase(std::remove_if(cursors_.begin(), cursors_.end(), is_left), cursors_.end());
  snapshots_.erase(std::remove_if(snapshots_.begin(), snapshots_.end(), is_left), snapshots_.end());
}

storage::Lsn ChangeReaders::needs_after() const {
  storage::Lsn lsn = storage::Lsn::max();
  for (const auto& each : cursors_) lsn = std::min(lsn, each.cursor->needs_after());
  for (const auto& each : snapshots_) lsn = std::min(lsn, each.cursor->needs_after());
  return lsn;
}

}  // namespace kvorum::server
