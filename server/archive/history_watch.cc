#include "server/archive/history_watch.h"

#include <algorithm>

#include "server/engine/log/disk_writer.h"
#include "server/engine/persistence/cluster_storage.h"
#include "storage/disk/cluster_version.h"

namespace kvorum::server {

// Each upload's time shows that this cluster runs, so skip the listing, which the store bills.
void HistoryWatch::note_log_upload() {
  if (store_.downloads()) postpone_leader_look();
}

bool HistoryWatch::poll_as_leader() {
  if (now_us() < next_leader_look_us_) return false;
  postpone_leader_look();
  return format_allows_notes();
}

bool HistoryWatch::poll_without_leader(bool uploads, bool can_start) {
  const ClusterStorage& cluster = task_.cluster->storage();
  if (uploads || task_.log.leading() || cluster.leaders_archive_hold().has_value()) {
    next_leaderless_look_us_.reset();
    return false;
  }
  if (!next_leaderless_look_us_.has_value()) next_leaderless_look_us_ = now_us() + interval_us();
  if (now_us() < *next_leaderless_look_us_ || !can_start) return false;
  next_leaderless_look_us_.reset();
  return cluster.use_of_archive() == OutsideUse::kAllowed && format_allows_notes();
}

bool HistoryWatch::format_allows_notes() const {
  return std::max(task_.log.disk().identity().version, task_.cluster->storage().version()) >=
         storage::kArchiveBesideVersion;
}

int64_t HistoryWatch::interval_us() const {
  constexpr int64_t kDirectoryUs = 200'000;
  if (!store_.downloads()) return kDirectoryUs;
  return (task_.options.archive_interval_s + 1) * 1'000'000;  // longer than between two uploads
}

}  // namespace kvorum::server
