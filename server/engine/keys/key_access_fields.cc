// The part of KeyAccess that removes hash fields when they are due, or hides them where no record
// can be made. A few are removed by any look-up of the key. Of a pile, a command removes those that
// it names, and the rest is left to slices.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/long_work.h"
#include "server/engine/keys/key_access.h"
#include "storage/values/collection.h"

namespace kvorum::server {

using storage::DueFields;
using storage::Entry;
using storage::ExpiryMs;

namespace {

// The work for one record, counted in fields: about a third of a millisecond.
constexpr uint64_t kFieldsPerRecord = 256;

// How many each field counts as: more than one if they are long.
uint64_t field_weight(const Entry& hash) {
  constexpr uint64_t kBytesPerField = 4096;
  return 1 + hash.value_bytes() / hash.elements(/*hash_seed=*/0).size() / kBytesPerField;
}

uint64_t fields_per_slice(const Entry& hash) {
  return std::max<uint64_t>(kFieldsPerRecord / field_weight(hash), 1);
}

}  // namespace

bool is_pile(const Entry& hash, DueFields due) {
  return hash.count_due_fields(due) > fields_per_slice(hash) && !hash.all_fields_due(due);
}

// Fields that were hidden from clients are no pile: told_expired_ knows them by the hash's digest,
// so the first change has to remove them all.
bool KeyAccess::has_pile(const Entry& entry) const {
  const DueFields due{clock_.now_ms()};
  if (!entry.has_due_fields(due.until_ms) || expired(entry) || !is_pile(entry, due)) return false;
  return !told_expired_.any_fields() ||
         told_expired_.fields_until(keyspace_->entry_digest(entry)) == 0;
}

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

const Entry* KeyAccess::without_pile(int database, const Entry& hash) {
  if (!hash.has_due_fields(clock_.now_ms())) return &hash;
  const bool changed = basis_.changed;
  const Entry* rest = without_due_fields(database, hash);
  basis_.changed = changed;
  return rest;
}

const Entry* KeyAccess::without_named_fields(int database, const Entry& hash,
                                             std::span<const std::string_view> names) {
  const DueFields due{clock_.now_ms()};
  if (!hash.has_due_fields(due.until_ms)) return &hash;
  const storage::Elements fields = hash.elements_by_name(keyspace_->hash_seed());
  absl::flat_hash_set<std::string_view> seen;
  std::vector<std::string_view> taken;
  std::string change;
  storage::begin_take(change);
  base::LongLoop loop;
  for (const std::string_view name : names) {
    loop.step_over(name.size());
    const auto field = fields.find(name);
    if (field.at_end() || !due.covers(field.row().expiry_ms) || !seen.insert(name).second) continue;
    taken.push_back(name);
    storage::append_row({.name = name}, storage::RowTail::kNothing, change);
  }
  if (taken.empty()) return &hash;
  // The command's own change may name them again, and has to fit as well.
  if (!may_delete_expired() || change.size() > room_in_record() / 4) {
    return without_pile(database, hash);
  }
  const std::string key = base::copy_of_long(hash.key());
  note_expiry(key, taken);
  statistics_.expired_fields += taken.size();
  const bool changed = basis_.changed;
  const Entry* rest = remove_as_expired(database, key, change);
  basis_.changed = changed;
  return rest;
}

const Entry* KeyAccess::expire_fields(int database, const Entry& hash, DueFields due) {
  const std::string key = base::copy_of_long(hash.key());
  note_expiry(key);
  due.most = hash.count_due_fields(due);
  statistics_.expired_fields += due.most;
  return remove_as_expired(database, key, encode_due_fields(due));
}

const Entry* KeyAccess::remove_as_expired(int database, std::string_view key,
                                          std::string_view change) {
  change_collection({.kind = storage::EffectKind::kChange,
                     .database = static_cast<uint8_t>(database),
                     .type = storage::ValueType::kHash,
                     .event = storage::CollectionEvent::kHashExpired,
                     .key = key,
                     .value = change});
  return keyspace_->find(database, key);
}

void KeyAccess::expire_slice_of(int database, const Entry& hash) {
  expire_fields(database, hash, {clock_.now_ms(), fields_per_slice(hash)});
  publications_.publish(log_.seal());
}

bool KeyAccess::expire_some_fields() {
  constexpr uint64_t kFieldsPerHash = 3;  // what a change costs by itself
  uint64_t work = 0;
  for (int database = 0; database < storage::kDatabaseCount; ++database) {
    while (work < kFieldsPerRecord && room_in_record() > 0) {
      const Entry* hash = keyspace_->next_with_expiring_field(database);
      if (hash == nullptr || !hash->has_due_fields(clock_.now_ms())) break;
      DueFields due{clock_.now_ms()};
      // A hash that goes as a whole does so at once, and is freed in slices like any other.
      if (!hash->all_fields_due(due)) due.most = fields_per_slice(*hash);
      work += kFieldsPerHash + field_weight(*hash) * hash->count_due_fields(due);
      expire_fields(database, *hash, due);
    }
  }
  return work >= kFieldsPerRecord;
}

}  // namespace kvorum::server
