#include "server/engine/persistence/snapshot_budget.h"

#include <utility>

#include "server/engine/persistence/snapshot_taker.h"

namespace kvorum::server {

// Writers can wait for what they have replaced, as it leaves at the disk's pace. A flushed table
// stays until the end, and a stuck disk frees nothing: then the snapshot gives way. It does so only
// once, or it might never be finished.
void SnapshotBudget::watch(const SnapshotTaker& taker, absl::FunctionRef<bool()> begin_again) {
  constexpr int64_t kLongestWaitUs = 2'000'000, kLogIntervalUs = 10'000'000;
  const int64_t now_us = task_.clock.monotonic_us();
  const int64_t since_us = std::exchange(spent_since_us_, std::nullopt).value_or(now_us);
  if (!budget_.has_value()) budget_.emplace(task_.host, task_.options);
  const bool holds_flushed = MemoryBudget::is_notable(taker.flushed_bytes(), task_.options);
  if (!holds_flushed && !taker.has_backlog()) return;
  const double used = budget_->used();
  // Early for flushed keys, as freeing them needs a budget too.
  if (!gave_way_ && (holds_flushed ? used >= 0.1 : now_us - since_us > kLongestWaitUs)) {
    gave_way_ = begin_again();
    if (gave_way_) {
      task_.host.log(LogLevel::kInfo, "the snapshot begins again: it keeps too much in memory");
    }
  } else if (used >= 1) {
    spent_since_us_ = since_us;
    if (now_us < next_log_us_) return;
    next_log_us_ = now_us + kLogIntervalUs;
    task_.host.log(LogLevel::kWarning,
                   "little is left of memory-limit: writes wait while a snapshot is written. If "
                   "this is frequent, lower maxmemory or raise memory-limit");
  }
}

bool SnapshotBudget::is_spent(const SnapshotTaker& taker) {
  if (!budget_.has_value()) budget_.emplace(task_.host, task_.options);
  return taker.has_backlog() && budget_->used() >= 1;
}

void SnapshotBudget::end_watch(bool begins_again) {
  budget_.reset();
  spent_since_us_.reset();
  gave_way_ = gave_way_ && begins_again;
}

}  // namespace kvorum::server
