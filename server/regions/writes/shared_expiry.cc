#include "server/regions/writes/shared_expiry.h"

#include <string>

namespace kvorum::server {

int64_t SharedExpiry::free_until_ms() const {
  // The regions take turns, so that a key is mostly freed by one change, not by one of each.
  constexpr int64_t kTurnMs = 1000;
  int64_t turns = 0;
  for (const storage::Region& region : ledger_.table().regions) {
    if (!region.removed && region.id < ledger_.self() && ledger_.is_present(region.id)) ++turns;
  }
  return time_.due_everywhere_ms() - turns * kTurnMs;
}

bool SharedExpiry::make(const storage::SharedChange& change, TimeSlice& time) {
  constexpr size_t kRecordBytes = size_t{32} << 10;
  merger_.change(change);
  if (task_.log.open_bytes() > kRecordBytes) task_.changes.seal();
  return !time.over(2);
}

bool SharedExpiry::work(bool caught_up, TimeSlice& time) {
  if (task_.regions().shared == 0) return false;
  bool more = false;
  for (std::string name; caught_up && !more && merger_.windows().any_to_check();) {
    const auto change = merger_.windows().check_one(name);
    more = change.has_value() ? !make(*change, time) : time.over();
  }
  const int64_t until_ms = free_until_ms();
  for (int database = 0; database < storage::kLowDatabases && !more; ++database) {
    while (task_.regions().is_shared(database) && !more) {
      const storage::Entry* const entry = task_.keyspace().next_to_expire(database);
      if (entry == nullptr || entry->expiry_ms() > until_ms) break;
      const std::string key = base::copy_of_long(entry->key());
      ++task_.statistics.expired_keys;
      task_.publications.notify('x', "expired", key, database);
      more = !make({.kind = storage::ChangeKind::kDeleteIfDue,
                    .effect = {.kind = storage::EffectKind::kSetExpiry,
                               .database = database,
                               .key = key,
                               .expiry_ms = entry->expiry_ms()}},
                   time);
    }
  }
  task_.changes.seal();
  return more;
}

}  // namespace kvorum::server
