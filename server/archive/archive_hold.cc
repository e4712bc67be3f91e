#include "server/archive/archive_hold.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "storage/log/wal.h"

namespace kvorum::server {
namespace {

constexpr int64_t kSampleUs = 10'000'000, kLeastUs = 60'000'000, kMostUs = 600'000'000;

}  // namespace

void ArchiveHold::tick(int64_t now_us, std::optional<storage::Lsn> needed, uint64_t most_bytes) {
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
  half_used_ = needed.has_value() && is_half_used(now_us, *needed, most_bytes);
}

bool ArchiveHold::is_half_used(int64_t now_us, storage::Lsn needed, uint64_t most_bytes) const {
  const auto later =
      std::ranges::find_if(samples_, [needed](const Sample& each) { return each.lsn > needed; });
  if (later == samples_.begin()) return true;
  if (later == samples_.end()) return false;
  const int64_t age_us = now_us - later->time_us;
  // A follower samples at other moments, so it may measure from up to one sample earlier.
  const auto from = later - std::min<std::ptrdiff_t>(2, later - samples_.begin());
  return age_us >= kMostUs / 2 ||
         (age_us >= kLeastUs / 2 && log_.wal().bytes_since(from->lsn) > most_bytes / 2);
}

}  // namespace kvorum::server
