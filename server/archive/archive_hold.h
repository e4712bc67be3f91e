// Keeps the part of the log that the archive may still need. A follower does not know where the
// archive ends, but may be the next leader, so every node keeps the last minutes. Belongs to the
// loop.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "server/engine/log/record_log.h"

namespace kvorum::server {

class ArchiveHold {
 public:
  explicit ArchiveHold(RecordLog& log) : log_(log) {}

  // `needed`: the record at which the archive goes on, if this node knows it. `most_bytes`: more
  // log than this is kept for a minute at most, as a snapshot is then cheaper to upload.
  void tick(int64_t now_us, std::optional<storage::Lsn> needed, uint64_t most_bytes);
  // True if half of the time or size has passed after which a follower lets go of the record
  // `needed` of the last tick().
  [[nodiscard]] bool may_lose_soon(storage::Lsn needed) const {
    return half_used_ && needed_ == needed;
  }

 private:
  struct Sample {
    int64_t time_us = 0;  // monotonic
    storage::Lsn lsn{0};
  };

  [[nodiscard]] bool is_half_used(int64_t now_us, storage::Lsn needed, uint64_t most_bytes) const;

  RecordLog& log_;
  std::deque<Sample> samples_;  // oldest first
  LogPin pin_;
  std::optional<storage::Lsn> needed_;  // at the last measurement
  int64_t next_us_ = 0;                 // of the next one
  bool half_used_ = false;
};

}  // namespace kvorum::server
