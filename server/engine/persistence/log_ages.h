// How old the records of the log are, for `keep-for`. The monotonic clock counts, so that a wall
// clock that jumps removes nothing. For what earlier processes wrote, the times in their snapshots
// tell; in doubt it counts as younger. Time when the node was down does not count. Belongs to the
// loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "storage/disk/types.h"

namespace kvorum::server {

class LogAges {
 public:
  // `keep_ms`: the option `keep-for`; 0: it is off, and ages are not needed.
  void set_keep(int64_t keep_ms) { keep_ms_ = keep_ms; }

  struct Snapshot {
    storage::Lsn cut{0};
    int64_t unix_ms = 0;
  };
  // Call it before note(). `snapshots`: those of earlier processes, oldest first. `end_unix_ms`:
  // the time of day at the log's end. `now_ms`: monotonic, here and below.
  void start(const std::vector<Snapshot>& snapshots, int64_t end_unix_ms, int64_t now_ms);
  // The log ends with this record now.
  void note(storage::Lsn last, int64_t now_ms);

  // The newest record that is certainly as old as `keep-for` says; 0: none is.
  storage::Lsn old_enough(int64_t now_ms) const;

 private:
  // Marks are this far apart: some hundred of them cover the time that is kept.
  int64_t spacing() const { return keep_ms_ / 128; }

  struct Mark {
    storage::Lsn last{0};
    int64_t written_ms = 0;  // monotonic; of earlier processes: estimated
  };

  int64_t keep_ms_ = 0;
  std::deque<Mark> marks_;  // oldest first
};

}  // namespace kvorum::server
