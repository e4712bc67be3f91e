// Rebuilds a ChangeHistory from the bases (bases.h) and the log after them, roughly in stamp order,
// including records that arrive meanwhile. Changes older than every reachable region's newest
// record are folded at once, so memory does not grow with the log. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "server/regions/backlog/backlog_cursor.h"
#include "server/regions/merge/change_history.h"
#include "server/regions/state/ledger.h"

namespace kvorum::server {

class Rebuild {
 public:
  enum class State : uint8_t {
    kWorks,
    kWaits,    // for the disk, or for the records of a region that is behind
    kDone,     // the history has all of the log; from now on the caller adds to it
    kTooLate,  // a change is older than what was folded: begin anew
    kFailed,   // see status()
  };

  // Resets the history. REQUIRES: the ledger knows this region's newest record, if it makes any.
  Rebuild(TaskContext& task, const Ledger& ledger, ChangeHistory& history);

  // `max_bytes`: the memory limit for changes that cannot be folded yet.
  State step(size_t max_bytes, TimeSlice& time);
  [[nodiscard]] const absl::Status& status() const { return status_; }

 private:
  // One log reader per origin region, as the log is in stamp order only within each origin.
  struct Source {
    std::unique_ptr<BacklogCursor> cursor;
    storage::Hlc fed{0};
  };

  // Up to this stamp the history has all changes that can be expected.
  [[nodiscard]] storage::Hlc fed_horizon() const;
  BacklogCursor::Stop read(storage::RegionId origin, Source& source, TimeSlice& time);
  void feed(const storage::RegionRecord& record);

  TaskContext& task_;
  const Ledger& ledger_;
  ChangeHistory& history_;
  absl::btree_map<storage::RegionId, Source> sources_;
  bool too_late_ = false;
  absl::Status status_;
};

}  // namespace kvorum::server
