// Fills the history anew from the bases and the backlog, nearly in the order of the stamps, and
// follows the records that arrive meanwhile. What lies before the present regions' newest records
// is folded at once, so memory does not grow with the backlog. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "server/engine/node.h"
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
  Rebuild(Node& node, const Ledger& ledger, ChangeHistory& history);

  // `max_bytes`: up to which the history may hold changes that cannot be folded yet.
  State step(size_t max_bytes, TimeSlice& time);
  [[nodiscard]] const absl::Status& status() const { return status_; }

 private:
  // One for each region, as only a region's own records are in the order of their stamps.
  struct Source {
    std::unique_ptr<BacklogCursor> cursor;
    storage::Hlc fed{0};
  };

  // Up to this stamp the history has all changes that can be expected.
  [[nodiscard]] storage::Hlc fed_horizon() const;
  BacklogCursor::Stop read(storage::RegionId origin, Source& source, TimeSlice& time);
  void feed(const storage::RegionRecord& record);

  Node& node_;
  const Ledger& ledger_;
  ChangeHistory& history_;
  absl::btree_map<storage::RegionId, Source> sources_;
  bool too_late_ = false;
  absl::Status status_;
};

}  // namespace kvorum::server
