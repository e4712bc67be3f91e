#include "server/regions/time/own_expiries.h"

#include <cstddef>
#include <iterator>

#include "storage/values/digest.h"

namespace kvorum::server {

void OwnExpiries::note(const storage::Keyspace& keyspace, const storage::Effect& effect,
                       int64_t now_ms) {
  constexpr size_t kMostExpiries = 250'000;
  const bool sets =
      effect.kind == storage::EffectKind::kSet || effect.kind == storage::EffectKind::kSetExpiry;
  if (!sets || effect.expiry_ms == 0 || effect.database >= storage::kLowDatabases) return;
  const uint64_t key_hash = storage::hash_key(effect.key, 0);
  if (const storage::Entry* const old = keyspace.find(effect.database, effect.key)) {
    if (old->expiry_ms() == effect.expiry_ms) return;  // only kept, as by INCR
    given_.erase(Given{old->expiry_ms(), key_hash, effect.database});
  }
  given_.insert(Given{effect.expiry_ms, key_hash, effect.database});
  if (given_.size() <= kMostExpiries) return;
  // Clients mostly wait for keys that expire about now.
  const auto first = given_.begin(), last = std::prev(given_.end());
  given_.erase(now_ms - first->expiry_ms > last->expiry_ms - now_ms ? first : last);
}

bool OwnExpiries::contains(const storage::Keyspace& keyspace, const storage::Entry& entry) const {
  const Given first{entry.expiry_ms(), storage::hash_key(entry.key(), 0), 0};
  const Given last{first.expiry_ms, first.key_hash, UINT8_MAX};
  for (auto each = given_.lower_bound(first); each != given_.end() && *each <= last; ++each) {
    if (keyspace.find(each->database, entry.key()) == &entry) return true;
  }
  return false;
}

void OwnExpiries::forget_before(int64_t time_ms) {
  while (!given_.empty() && given_.begin()->expiry_ms < time_ms) given_.erase(given_.begin());
}

}  // namespace kvorum::server
