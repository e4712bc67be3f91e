// Measures how long the oldest record that the archive lacks has waited. Pure; times are monotonic.
#pragma once

#include <cstdint>
#include <deque>

#include "storage/disk/types.h"

namespace kvorum::server {

class ArchiveLag {
 public:
  // `archived`, here and below: no record up to there waits.
  void note(int64_t now_us, storage::Lsn commit, storage::Lsn archived);
  [[nodiscard]] int64_t lag_ms(int64_t now_us, storage::Lsn archived) const;

 private:
  struct Batch {
    int64_t since_us = 0;
    storage::Lsn last{0};
  };

  std::deque<Batch> waiting_;  // oldest first
};

}  // namespace kvorum::server
