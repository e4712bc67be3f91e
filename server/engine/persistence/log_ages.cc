#include "server/engine/persistence/log_ages.h"

#include <algorithm>

namespace kvorum::server {

using storage::Lsn;

void LogAges::start(const std::vector<Snapshot>& snapshots, int64_t end_unix_ms, int64_t now_ms) {
  // If the times are not in order, a clock was wrong: leave that snapshot out and use the next one.
  std::vector<Snapshot> right;
  for (const Snapshot& each : snapshots) {
    const int64_t before_ms = right.empty() ? 0 : right.back().unix_ms;
    if (each.unix_ms >= before_ms && each.unix_ms <= end_unix_ms) right.push_back(each);
  }
  int64_t next_unix_ms = end_unix_ms, written_ms = now_ms;
  for (auto each = right.rbegin(); each != right.rend(); ++each) {
    const int64_t gap_ms = next_unix_ms - each->unix_ms;
    if (gap_ms <= keep_ms_) written_ms -= gap_ms;  // else the clock was set, or nothing written
    marks_.push_front({each->cut, written_ms});
    next_unix_ms = each->unix_ms;
  }
}

void LogAges::note(Lsn last, int64_t now_ms) {
  if (keep_ms_ == 0) return marks_.clear();
  // If the log was truncated, its records after that are new.
  while (!marks_.empty() && marks_.back().last > last) marks_.pop_back();
  if (!marks_.empty() && marks_.back().last == last) return;
  // The newest mark moves on, as long as it is near the one before it.
  const bool near = marks_.size() > 1 && now_ms - marks_[marks_.size() - 2].written_ms < spacing();
  if (near) marks_.pop_back();
  marks_.push_back({last, now_ms});
  // Of the marks that are old enough only the newest is needed.
  while (marks_.size() > 1 && marks_[1].written_ms + keep_ms_ <= now_ms) marks_.pop_front();
}

Lsn LogAges::old_enough(int64_t now_ms) const {
  if (keep_ms_ == 0) return Lsn::max();
  Lsn newest{0};
  for (const Mark& mark : marks_) {
    if (mark.written_ms + keep_ms_ <= now_ms) newest = mark.last;
  }
  return newest;
}

}  // namespace kvorum::server
