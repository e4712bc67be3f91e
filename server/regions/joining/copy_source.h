// Turns a snapshot of the primary region into the *copy*: the effects from which a joining region
// builds its data. Belongs to the loop; the background thread reads the file.
//
// Home databases, users, functions, request ids and conflicts are copied as of the snapshot's cut.
// Shared databases are copied as of RegionMark::settled, from their bases: the joiner gets the
// later changes from the backlog, and merges them like any others.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "server/engine/keys/task_context.h"
#include "server/engine/persistence/snapshot_parts.h"
#include "storage/disk/types.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

// What the snapshot says about the regions.
struct CopiedState {
  storage::Hlc cut{0};
  storage::RegionTable table;
  storage::RegionProgress progress;
  storage::RegionMark mark;
};

class CopySource {
 public:
  // Uses a snapshot that includes record `at_least`, and requests one if needed. The source may be
  // destroyed at any time.
  CopySource(TaskContext& task, Persistence& persistence, storage::Lsn at_least);

  // Encoded effects, to be applied in order: about 256 KiB, and more only for a longer element.
  // nullopt: none is ready now. Call it with each tick at least, while there is room to send.
  std::optional<std::string> next_part();
  // Set when next_part() has given out everything.
  [[nodiscard]] const std::optional<CopiedState>& finished() const { return finished_; }
  // After an error the source is unusable.
  [[nodiscard]] const absl::Status& status() const { return parts_.status(); }

 private:
  // Only the background thread uses this until the last part is made.
  const std::shared_ptr<CopiedState> state_ = std::make_shared<CopiedState>();
  SnapshotParts parts_;
  std::optional<CopiedState> finished_;
};

}  // namespace kvorum::server
