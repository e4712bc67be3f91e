#include "server/archive/archive_hold.h"

#include <algorithm>
#include <utility>

#include "storage/log/wal.h"

namespace kvorum::server {

void ArchiveHold::tick(int64_t now_us, std::optional<storage::Lsn> needed, uint64_t most_bytes) {
  constexpr int64_t kSampleUs = 10'000'000, kLeastUs = 60'000'000, kMostUs = 600'000'000;
  // Measuring the log takes a pass over all its segments.
  if (std::exchange(needed_, needed) == needed && now_us < next_us_) return;
  next_us_ = now_us + 1'000'000;
  const storage::Wal& wal = log_.wal();
  if (samples_.empty()) {
    samples_.push_back({now_us, wal.oldest_lsn()});
    pin_ = log_.pins().add(storage::Lsn{0});
  }
  if (now_us - samples_.back().time_us >= kSampleUs)
    samples_.push_back({now_us, log_.commit().lsn});
  while (samples_.size() > 1) {
    const int64_t age_us = now_us - samples_[1].time_us;
    if (age_us < kLeastUs) break;
    if (age_us < kMostUs && wal.bytes_since(samples_[0].lsn) <= most_bytes) break;
    samples_.pop_front();
  }
  storage::Lsn first = samples_.front().lsn;
  if (needed.value_or(first) < first && wal.bytes_since(*needed) <= most_bytes) first = *needed;
  // The record itself stays too: it proves that the archive ends in this log.
  *pin_ = std::max(first, storage::Lsn{1}).previous();
}

}  // namespace kvorum::server
