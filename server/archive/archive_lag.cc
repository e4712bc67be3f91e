#include "server/archive/archive_lag.h"

namespace kvorum::server {

void ArchiveLag::note(int64_t now_us, storage::Lsn commit, storage::Lsn archived) {
  // A batch may span this fraction of the lag, so an outage of days needs only some thousands.
  constexpr int64_t kPrecision = 512;
  while (!waiting_.empty() && waiting_.front().last <= archived) waiting_.pop_front();
  if (commit <= (waiting_.empty() ? archived : waiting_.back().last)) return;
  if (!waiting_.empty() &&
      (now_us - waiting_.back().since_us) * kPrecision < now_us - waiting_.front().since_us) {
    waiting_.back().last = commit;
  } else {
    waiting_.push_back({now_us, commit});
  }
}

int64_t ArchiveLag::lag_ms(int64_t now_us, storage::Lsn archived) const {
  for (const Batch& batch : waiting_) {
    if (batch.last > archived) return (now_us - batch.since_us) / 1000;
  }
  return 0;
}

}  // namespace kvorum::server
