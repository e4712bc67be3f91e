// Returns a snapshot as the changes that rebuild it, and then the log position to continue from.
// Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "server/engine/persistence/snapshot_parts.h"
#include "server/migration/changes/change_cursor.h"
#include "storage/snapshot/snapshot_format.h"

namespace kvorum::server {

class SnapshotCursor {
 public:
  // The snapshot has at least what is committed here now. `for_server`: see
  // ChangeSink::is_server.
  SnapshotCursor(TaskContext& task, Persistence& persistence, uint64_t id, bool for_server);

  [[nodiscard]] uint64_t id() const { return id_; }
  // A reader may ask for the next step, or, if its reply was lost, for the last one again.
  [[nodiscard]] bool has_step(uint64_t step) const {
    return step == step_ || (step == step_ + 1 && given_);
  }
  // Never kAtEnd. After kMore, `next` is the position to go on from. REQUIRES: has_step(step).
  ReadProgress read(uint64_t step, ChangeReply& reply, std::string& next);
  [[nodiscard]] std::string error() const;
  // True once the snapshot was read to its end, or reading has failed.
  [[nodiscard]] bool ended() const { return parts_.finished() || !parts_.status().ok(); }
  [[nodiscard]] bool waits_for_commit() const { return parts_.waits_for_commit(); }
  [[nodiscard]] size_t part_bytes() const { return part_.size(); }

 private:
  TaskContext& task_;
  const uint64_t id_;
  // Belongs to the background thread until the first part is made.
  const std::shared_ptr<storage::SnapshotInfo> info_ = std::make_shared<storage::SnapshotInfo>();
  SnapshotParts parts_;
  std::string part_;  // see change_parts.h
  uint64_t step_ = 0;
  bool given_ = false;
  size_t begin_ = 0, end_ = 0;  // of step_ in the part
};

}  // namespace kvorum::server
