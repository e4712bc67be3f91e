// Where a leader may go on with an archive. Pure, any thread.
#pragma once

#include <cstdint>
#include <vector>

#include "storage/archive/catalog.h"

namespace kvorum::storage {

struct Continuation {
  RecordMark tip;          // the next log object begins after it
  uint64_t uptime_ms = 0;  // ArchiveWriter::uptime_ms goes on from here
  // The tip cannot be restored, so further records would be useless without a new snapshot.
  bool needs_snapshot = false;
  // For deciding when the next snapshot is due. Zeros if there is none.
  ArchiveObject newest_snapshot;
  uint64_t log_bytes_since = 0;  // as stored
  uint64_t write_ms = 0;         // ArchiveChain::last_write_ms()
};

// One for each chain, the newest first. The leader takes the first whose tip it knows to be a
// record of its own log, by lsn, term and hlc. If there is none, it begins a chain with a snapshot.
[[nodiscard]] std::vector<Continuation> find_continuations(const ArchiveFolder& folder);

}  // namespace kvorum::storage
