#include "server/engine/persistence/backlog_hold.h"

#include <algorithm>

namespace kvorum::server {

using storage::Lsn;

void BacklogHold::note(Lsn backlog_from, const Log& log) {
  if (unsafe_.has_value() && unsafe_->last_undo != log.last_undo) unsafe_.reset();
  if (!unsafe_.has_value() && backlog_from > from_) {
    unsafe_ = Move{backlog_from, log.applied, log.last_undo};
  }
  if (unsafe_.has_value() && unsafe_->record <= log.safe) {
    from_ = unsafe_->to;
    moved_at_ = unsafe_->record;
    unsafe_.reset();
  }
  from_ = std::min(from_, backlog_from);
}

BacklogHold::Files BacklogHold::files_from(Lsn from, std::span<const PublishedSnapshot> snapshots,
                                           Lsn oldest_lsn) {
  Files files;
  // A log from its first record on needs no snapshot before it.
  files.first_lsn = oldest_lsn == Lsn{1} ? oldest_lsn : from;
  for (size_t i = 0; i < snapshots.size() && snapshots[i].lsn < from; ++i) {
    if (snapshots[i].lsn.next() < oldest_lsn) continue;  // the log after it is gone
    files.base = i;
    files.first_lsn = snapshots[i].lsn.next();
  }
  return files;
}

BacklogHold::Files BacklogHold::files(std::span<const PublishedSnapshot> snapshots,
                                      Lsn oldest_lsn) const {
  if (from_ == Lsn::max()) return {};
  Files files = files_from(from_, snapshots, oldest_lsn);
  // A region may lag by more than lies between two snapshots. If each were replaced before the
  // backlog reached it, no log would ever be removed. While a region is absent, nothing moves.
  const auto next = std::ranges::lower_bound(snapshots, from_, {}, &PublishedSnapshot::lsn);
  if (next != snapshots.end() && next->lsn < moved_at_) files.next = next - snapshots.begin();
  return files;
}

}  // namespace kvorum::server
