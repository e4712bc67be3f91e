#include "server/regions/writes/shared_expiry.h"

#include <algorithm>

#include "server/regions/state/shown_effect.h"

namespace kvorum::server {

void SharedExpiry::note_time(storage::RegionId region, int64_t time_ms) {
  offsets_ms_[region] = time_ms - node_.clock().monotonic_us() / 1000;
}

std::optional<int64_t> SharedExpiry::ahead_ms(storage::RegionId region) const {
  const auto offset = offsets_ms_.find(region);
  if (offset == offsets_ms_.end()) return std::nullopt;
  return offset->second + node_.clock().monotonic_us() / 1000 - node_.clock().now_ms();
}

int64_t SharedExpiry::free_until_ms() const {
  // The regions take turns, so that a key is mostly freed by one change, not by one of each.
  constexpr int64_t kTurnMs = 1000;
  const bool young =
      node_.clock().patience_us() - began_us_ < 1000 * node_.options().values().region_timeout_ms;
  int64_t behind_ms = 0, turns = 0;
  for (const storage::Region& region : ledger_.table.regions) {
    if (region.removed || region.id == ledger_.self()) continue;
    const std::optional<int64_t> ahead = ahead_ms(region.id);
    if (young && !ahead.has_value()) return INT64_MIN;
    behind_ms = std::max(behind_ms, -ahead.value_or(0));
    if (region.id < ledger_.self() && ledger_.is_present(region.id)) ++turns;
  }
  return node_.clock().now_ms() - behind_ms - turns * kTurnMs;
}

bool SharedExpiry::work(TimeSlice& time) {
  constexpr size_t kFreedPerRecordBytes = size_t{32} << 10;
  if (node_.region_status().shared == 0) return false;
  const int64_t until_ms = free_until_ms();
  bool more = false;
  for (uint8_t database = 0; database < storage::kDatabaseCount && !more; ++database) {
    while (node_.region_status().is_shared(database) && !more) {
      const storage::Entry* const entry = node_.keyspace().next_to_expire(database);
      if (entry == nullptr || entry->expiry_ms() > until_ms) break;
      const std::string key = base::copy_of_long(entry->key());
      merger_.change({.kind = storage::ChangeKind::kDeleteIfDue,
                      .effect = {.kind = storage::EffectKind::kSetExpiry,
                                 .database = database,
                                 .key = key,
                                 .expiry_ms = entry->expiry_ms()}});
      ++node_.statistics().expired_keys;
      node_.publications().notify('x', "expired", key, database);
      if (node_.log().open_bytes() > kFreedPerRecordBytes) seal_shown_effects(node_);
      more = time.over(2);
    }
  }
  seal_shown_effects(node_);
  return more;
}

}  // namespace kvorum::server
