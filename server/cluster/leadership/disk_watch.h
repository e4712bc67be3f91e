// Whether a leader's disk is so much slower than the others' that another node should lead. A write
// is slow when a majority without this node had the same records on disk in an eighth of the time
// or less, counted from when they were made, as the others do not wait for this disk. So nothing
// happens where all disks are slow, or where the majority needs this disk: another leader would be
// no faster. Pure; belongs to the loop.
#pragma once

#include <cstdint>

#include "storage/disk/types.h"

namespace kvorum::server {

class DiskWatch {
 public:
  struct Observation {
    int64_t now_us = 0;
    int64_t election_timeout_us = 0;
    int64_t write_started_us = 0;  // of the write under way; 0: there is none
    storage::Lsn last{0};          // newest record of the log
    storage::Lsn elsewhere{0};     // newest that a majority has on disk without this node
  };

  // To be called every few milliseconds while leading. True: it is time to hand over.
  [[nodiscard]] bool look(const Observation& seen);
  // Not again for a while, so that leadership does not go round.
  void handed_over(int64_t now_us);

 private:
  bool lags(const Observation& seen);

  struct Record {
    storage::Lsn lsn{0};
    int64_t made_us = 0;
    int64_t elsewhere_us = 0;  // when a majority without this node had it; 0: not yet
  };

  Record newest_;           // in the log
  int64_t write_us_ = 0;    // when the write under way began
  int64_t watched_us_ = 0;  // since then, with long gaps between calls shortened
  Record awaited_;  // newest record when it began: the others are faster if they have it sooner
  int64_t looked_us_ = 0;
  int64_t lag_us_ = 0;  // time spent in writes that count against the disk; fades
  int64_t next_us_ = 0;
};

}  // namespace kvorum::server
