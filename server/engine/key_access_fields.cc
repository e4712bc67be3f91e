// The part of KeyAccess that removes hash fields when they are due, or hides them where no record
// can be made. Commands never see such a field, and need no code for it.
#include <algorithm>
#include <string>

#include "base/long_work.h"
#include "server/engine/key_access.h"

namespace kvorum::server {

using storage::DueFields;
using storage::Entry;
using storage::ExpiryMs;

ExpiryMs KeyAccess::fields_due_until(const Entry& hash) const {
  if (!told_expired_.any_fields()) return clock_.now_ms();
  return std::max(clock_.now_ms(), told_expired_.fields_until(keyspace_->entry_digest(hash)));
}

const Entry* KeyAccess::without_due_fields(int database, const Entry& hash) {
  const ExpiryMs until_ms = fields_due_until(hash);
  if (!hash.has_due_fields(until_ms)) return &hash;
  if (may_delete_expired()) return expire_fields(database, hash, {until_ms});
  if (log_.leading()) {
    basis_.expired_unlogged = true;
    if (alone_()) {
      told_expired_.add_fields(database, hash.key(), keyspace_->entry_digest(hash), until_ms);
    }
  }
  if (hash.all_fields_due({until_ms})) return nullptr;
  return hidden_fields_.hide(*keyspace_, hash, until_ms);
}

const Entry* KeyAccess::expire_fields(int database, const Entry& hash, DueFields due) {
  const std::string key = base::copy_of_long(hash.key());
  note_expiry(key);
  due.most = hash.count_due_fields(due);
  statistics_.expired_fields += due.most;
  change_collection({.kind = storage::EffectKind::kChange,
                     .database = static_cast<uint8_t>(database),
                     .type = storage::ValueType::kHash,
                     .event = storage::CollectionEvent::kHashExpired,
                     .key = key,
                     .value = encode_due_fields(due)});
  return keyspace_->find(database, key);
}

bool KeyAccess::expire_some_fields() {
  // The work for one record, counted in fields: about a third of a millisecond.
  constexpr uint64_t kFieldsPerRecord = 256;
  constexpr uint64_t kFieldsPerHash = 3;     // what a change costs by itself
  constexpr uint64_t kBytesPerField = 4096;  // a longer one counts as several
  uint64_t work = 0;
  for (int database = 0; database < storage::kDatabaseCount; ++database) {
    while (work < kFieldsPerRecord && room_in_record() > 0) {
      const Entry* hash = keyspace_->next_with_expiring_field(database);
      if (hash == nullptr || !hash->has_due_fields(clock_.now_ms())) break;
      DueFields due{clock_.now_ms()};
      const uint64_t fields = hash->elements(keyspace_->hash_seed()).size();
      const uint64_t weight = 1 + hash->value_bytes() / fields / kBytesPerField;
      // A hash that goes as a whole does so at once, and is freed in slices like any other.
      if (!hash->all_fields_due(due)) due.most = std::max<uint64_t>(kFieldsPerRecord / weight, 1);
      work += kFieldsPerHash + weight * hash->count_due_fields(due);
      expire_fields(database, *hash, due);
    }
  }
  return work >= kFieldsPerRecord;
}

}  // namespace kvorum::server
