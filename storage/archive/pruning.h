// Which objects a retention by age no longer needs. docs/internals/archive-format.md has the rules.
// Pure, any thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "storage/archive/catalog.h"
#include "storage/archive/history.h"

namespace kvorum::storage {

struct PruneRequest {
  RecordMark tip;          // the end of the caller's own chain
  uint64_t keep_ms = 0;    // every moment of this age or less stays restorable
  uint64_t now_ms = 0;     // time of day
  uint64_t uptime_ms = 0;  // as the caller would put it into an object now
};

// Objects to remove, in steps. A step may be done in any order, but only after the one before has
// succeeded. Nothing if no chain ends at the caller's tip: then somebody else has gone on.
[[nodiscard]] std::vector<ObjectList> plan_pruning(const ArchiveFolder& folder,
                                                   const PruneRequest& request);

// True if the leader of `history` cannot prove that `span` is of its own log, and so leaves it.
[[nodiscard]] bool is_never_pruned(const ArchiveHistory& history, const ArchiveSpan& span);

// The leftovers of interrupted uploads that are older than what plan_pruning() keeps.
[[nodiscard]] std::vector<UnfinishedObject> obsolete_uploads(const ArchiveFolder& folder,
                                                             const PruneRequest& request);

}  // namespace kvorum::storage
