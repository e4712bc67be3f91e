#include "server/engine/log/recent_removals.h"

#include <algorithm>

#include "base/long_work.h"
#include "storage/values/digest.h"

namespace kvorum::server {

namespace {

// Two keys with one hash only wait for each other.
uint64_t hash_of_removed(int database, std::string_view key) {
  return storage::hash_key(key, 0) + static_cast<uint64_t>(database);
}

}  // namespace

void RecentRemovals::add_all_keys(storage::Lsn record) {
  forget_until(storage::Lsn::max());
  of_all_keys_ = record;
}

void RecentRemovals::add(int database, std::string_view key, storage::Lsn record) {
  removals_.emplace_back(hash_of_removed(database, key), record);
}

void RecentRemovals::forget_until(storage::Lsn committed) {
  constexpr size_t kKeptRoom = 1 << 12;
  for (base::LongLoop loop; !removals_.empty() && removals_.front().record <= committed;
       removals_.pop_front()) {
    if (indexed_ == 0) continue;
    --indexed_;
    loop.step();
    const auto row = index_.find(removals_.front().hash);
    if (row != index_.end() && row->second <= committed) index_.erase(row);
  }
  removals_.release_above(kKeptRoom);
  if (indexed_ == 0 && index_.capacity() > kKeptRoom) index_ = {};
}

storage::Lsn RecentRemovals::search(int database, std::string_view key) {
  for (base::LongLoop loop; indexed_ < removals_.size(); ++indexed_, loop.step()) {
    index_.insert_or_assign(removals_[indexed_].hash, removals_[indexed_].record);
  }
  const auto row = index_.find(hash_of_removed(database, key));
  return row == index_.end() ? of_all_keys_ : std::max(of_all_keys_, row->second);
}

}  // namespace kvorum::server
