#include "server/migration/changes/change_readers.h"

#include <algorithm>
#include <utility>

#include "storage/log/wal.h"

namespace kvorum::server {

namespace {

constexpr int64_t kPositionLastsS = 60, kMicrosecondsInSecond = 1'000'000;

}  // namespace

std::shared_ptr<ChangeCursor> ChangeReaders::cursor_at(const ChangePosition& position) {
  // Each may hold 3 MiB of the log, or share a large record.
  constexpr size_t kMostIdleCursors = 32;
  hold_ended_calls();
  RecordLog& log = task_.log;
  // A position that is gone must not keep all of the log.
  const bool in_log = position.passed().next() >= log.wal().oldest_lsn();
  const LogPin pin = in_log ? log.pins().add(position.passed()) : nullptr;
  const int64_t now_us = task_.clock.monotonic_us();
  auto oldest = cursors_.end();
  size_t idle = 0;
  for (auto each = cursors_.begin(); each != cursors_.end(); ++each) {
    if (!each->idle()) continue;
    if (each->cursor->position() == position && each->cursor->error().empty()) {
      each->used_us = now_us;
      each->asked_after = pin;
      return each->cursor;
    }
    if (idle++ == 0 || each->used_us < oldest->used_us) oldest = each;
  }
  if (idle >= kMostIdleCursors) cursors_.erase(oldest);
  cursors_.push_back(
      {std::make_shared<ChangeCursor>(task_, large_records_, position), now_us, pin});
  return cursors_.back().cursor;
}

void ChangeReaders::hold_ended_calls() {
  const int64_t second = task_.clock.monotonic_us() / kMicrosecondsInSecond;
  for (auto& each : cursors_) {
    if (!each.cursor->error().empty()) each.asked_after = nullptr;
    if (!each.idle() || each.asked_after == nullptr) continue;
    const LogPin pin = std::exchange(each.asked_after, nullptr);
    LogPin& held = held_[second];
    if (held == nullptr || *pin < *held) held = pin;
  }
}

std::shared_ptr<SnapshotCursor> ChangeReaders::begin_snapshot(bool for_server) {
  // One that has ended keeps its last part for its minute, so that the last call can be repeated.
  constexpr size_t kMostKeptBytes = size_t{256} << 20, kLeastCountedBytes = size_t{32} << 10;
  size_t reading = 0, kept_bytes = 0;
  for (const auto& each : snapshots_) {
    if (!each.cursor->ended()) ++reading;
    kept_bytes += std::max(each.cursor->part_bytes(), kLeastCountedBytes);
  }
  if (reading >= kMaxSnapshots || kept_bytes >= kMostKeptBytes) return nullptr;
  snapshots_.push_back(
      {std::make_shared<SnapshotCursor>(task_, persistence_, task_.host.random(), for_server),
       task_.clock.monotonic_us()});
  return snapshots_.back().cursor;
}

std::shared_ptr<SnapshotCursor> ChangeReaders::snapshot_at(const SnapshotPosition& position) {
  for (auto& each : snapshots_) {
    if (each.cursor->id() != position.reader || !each.cursor->has_step(position.step)) continue;
    each.used_us = task_.clock.monotonic_us();
    return each.cursor;
  }
  return nullptr;
}

void ChangeReaders::tick() {
  const int64_t now_us = task_.clock.monotonic_us();
  hold_ended_calls();
  held_.erase(held_.begin(), held_.lower_bound(now_us / kMicrosecondsInSecond - kPositionLastsS));
  const auto is_left = [now_us](auto& each) {
    if (!each.idle()) each.used_us = now_us;
    return now_us - each.used_us > kPositionLastsS * kMicrosecondsInSecond;
  };
  cursors_.erase(std::remove_if(cursors_.begin(), cursors_.end(), is_left), cursors_.end());
  snapshots_.erase(std::remove_if(snapshots_.begin(), snapshots_.end(), is_left), snapshots_.end());
}

storage::Lsn ChangeReaders::slowest_position() const {
  storage::Lsn lsn = storage::Lsn::max();
  for (const auto& each : cursors_) {
    if (each.cursor->error().empty()) lsn = std::min(lsn, each.cursor->position().passed());
  }
  return lsn;
}

}  // namespace kvorum::server
