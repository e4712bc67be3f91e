// This node's cursors for CHANGES. They outlast a command, so that the next call, on any
// connection, need not search the log. The log after a call's position is kept for a minute after
// the call ends, so that a client can repeat a call whose reply was lost. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "server/migration/changes/change_cursor.h"
#include "server/migration/changes/snapshot_cursor.h"

namespace kvorum::server {

class ChangeReaders {
 public:
  static constexpr size_t kMaxSnapshots = 16;

  ChangeReaders(TaskContext& task, Persistence& persistence)
      : task_(task), persistence_(persistence), large_records_(task) {}

  // The caller has exclusive use of the cursor while it holds the pointer.
  std::shared_ptr<ChangeCursor> cursor_at(const ChangePosition& position);
  // Null: too many snapshots are being read.
  std::shared_ptr<SnapshotCursor> begin_snapshot(bool for_server);
  // Null: the cursor is at another node, has timed out, or has moved past this position.
  std::shared_ptr<SnapshotCursor> snapshot_at(const SnapshotPosition& position);

  // Drops the cursors that have been unused for a minute.
  void tick();
  [[nodiscard]] bool any() const { return !cursors_.empty() || !snapshots_.empty(); }
  // The last record that all cursors in the log have passed; Lsn::max() without any.
  [[nodiscard]] storage::Lsn slowest_position() const;

 private:
  template <typename Cursor>
  struct Kept {
    [[nodiscard]] bool idle() const { return cursor.use_count() == 1; }

    std::shared_ptr<Cursor> cursor;
    int64_t used_us = 0;  // monotonic
    // The start position of the call that uses the cursor; cleared by hold_ended_calls().
    LogPin asked_after = {};
  };

  void hold_ended_calls();

  TaskContext& task_;
  Persistence& persistence_;
  LargeRecords large_records_;
  // For each second of the monotonic clock, the oldest position of the calls that ended in it.
  std::map<int64_t, LogPin> held_;
  std::vector<Kept<ChangeCursor>> cursors_;
  std::vector<Kept<SnapshotCursor>> snapshots_;
};

}  // namespace kvorum::server
