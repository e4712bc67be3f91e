// The cursors of the change stream at this node. They outlast a command, so that the next one need
// not search the log, whichever connection it comes by. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "server/migration/changes/change_cursor.h"
#include "server/migration/changes/snapshot_cursor.h"

namespace kvorum::server {

class ChangeReaders {
 public:
  static constexpr size_t kMaxSnapshots = 16;

  explicit ChangeReaders(Node& node) : node_(node) {}

  // Nobody else gets a cursor while the result lives.
  std::shared_ptr<ChangeCursor> cursor_at(const ChangePosition& position);
  // Null: too many are being read.
  std::shared_ptr<SnapshotCursor> begin_snapshot();
  // Null: it is another node's, was left alone for too long, or has gone on.
  std::shared_ptr<SnapshotCursor> snapshot_at(const SnapshotPosition& position);

  // Forgets those that nobody has used for a minute.
  void tick();
  [[nodiscard]] bool any() const { return !cursors_.empty() || !snapshots_.empty(); }
  // See RecordLog::set_oldest_reader.
  [[nodiscard]] storage::Lsn needs_after() const;

 private:
  template <typename Cursor>
  struct Kept {
    [[nodiscard]] bool idle() const { return cursor.use_count() == 1; }

    std::shared_ptr<Cursor> cursor;
    int64_t used_us = 0;  // monotonic
  };

  Node& node_;
  std::vector<Kept<ChangeCursor>> cursors_;
  std::vector<Kept<SnapshotCursor>> snapshots_;
};

}  // namespace kvorum::server
