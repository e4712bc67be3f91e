// The cursors of the change stream at this node. They outlast a command, so that the next one need
// not search the log, whichever connection it comes by. The log after the position of each call is
// kept until a minute after that call has ended: its reply may be lost, and its cursor has gone on
// or may be dropped. Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "server/migration/changes/change_cursor.h"
#include "server/migration/changes/snapshot_cursor.h"

namespace kvorum::server {

class ChangeReaders {
 public:
  static constexpr size_t kMaxSnapshots = 16;

  explicit ChangeReaders(Node& node) : node_(node), large_records_(node) {}

  // Nobody else gets a cursor while the result lives.
  std::shared_ptr<ChangeCursor> cursor_at(const ChangePosition& position);
  // Null: too many are being read.
  std::shared_ptr<SnapshotCursor> begin_snapshot(bool for_server);
  // Null: it is another node's, was left alone for too long, or has gone on.
  std::shared_ptr<SnapshotCursor> snapshot_at(const SnapshotPosition& position);

  // Forgets those that nobody has used for a minute.
  void tick();
  [[nodiscard]] bool any() const { return !cursors_.empty() || !snapshots_.empty(); }
  // See RecordLog::set_oldest_reader.
  [[nodiscard]] storage::Lsn needs_after() const;
  // The last record that all cursors in the log have passed; Lsn::max() without any.
  [[nodiscard]] storage::Lsn slowest_position() const;

 private:
  template <typename Cursor>
  struct Kept {
    [[nodiscard]] bool idle() const { return cursor.use_count() == 1; }

    std::shared_ptr<Cursor> cursor;
    int64_t used_us = 0;  // monotonic
    // Where the call began that has the cursor, until hold_ended_calls() has seen its end.
    std::optional<storage::Lsn> asked_after = {};
  };

  void hold_ended_calls();

  Node& node_;
  LargeRecords large_records_;
  // For each second of the monotonic clock, the oldest position of the calls that ended in it.
  std::map<int64_t, storage::Lsn> held_;
  std::vector<Kept<ChangeCursor>> cursors_;
  std::vector<Kept<SnapshotCursor>> snapshots_;
};

}  // namespace kvorum::server
