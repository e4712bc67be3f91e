// What a LogReader may read: the segments of the log as they were when the loop called Wal::plan.
// Plain values, to be given to a background thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "storage/disk/types.h"
#include "storage/log/frame.h"
#include "storage/log/record.h"

namespace kvorum::storage {

struct LogPlan {
  struct Segment {
    uint64_t number = 0;
    // Of its first record, or of the next one where it has none. A later segment that begins at or
    // below a record supersedes it (docs/internals/wal-format.md, "Segments").
    Lsn first_lsn{0};
    uint64_t end = 0;  // bytes of it that are written
  };

  std::string directory;
  Incarnation incarnation{};
  InstanceId instance{};
  Position last;  // newest record written: nothing above it is read
  // Oldest first, beginning with the one that has the first wanted record. Empty: the log begins
  // later.
  std::vector<Segment> segments;
};

}  // namespace kvorum::storage
