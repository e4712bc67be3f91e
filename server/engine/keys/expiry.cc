#include "server/engine/keys/expiry.h"

#include <algorithm>

#include "absl/container/flat_hash_set.h"
#include "base/long_work.h"
#include "server/engine/command/command.h"
#include "server/engine/keys/hidden_fields.h"
#include "server/engine/keys/told_expired.h"
#include "server/engine/log/disk_writer.h"
#include "storage/keyspace/changed_fields.h"
#include "storage/keyspace/table.h"
#include "storage/values/collection.h"

namespace kvorum::server {

using storage::DueFields;
using storage::EffectKind;
using storage::Entry;
using storage::ExpiryMs;

namespace {

// Keys deleted by one expiry record.
constexpr int kExpiredPerRecord = 64;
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

// Adds nothing if the names would take more than `most_bytes`.
void name_due_fields(const Entry& hash, DueFields due, uint64_t most_bytes, std::string& change) {
  if (hash.all_fields_due(due)) return change.push_back(storage::kAllFieldsAreDue);
  const size_t unnamed = change.size();
  change += storage::kNamesOfDueFields;
  base::LongLoop loop;
  for (const std::string_view name : storage::names_of_due_fields(hash, due)) {
    if (change.size() + name.size() > most_bytes) return change.resize(unnamed);
    storage::append_row({.name = name}, storage::RowTail::kNothing, change);
    loop.step();
  }
}

}  // namespace

bool is_pile(const Entry& hash, DueFields due) {
  return hash.count_due_fields(due) > fields_per_slice(hash) && !hash.all_fields_due(due);
}

Expiry::Expiry(KeyChanges& changes, RunningCommand& running, const Features& features,
               RecordLog& log, const TurnClock& clock, Publications& publications,
               Statistics& statistics, const ClientPause& pause, Alone alone)
    : changes_(changes),
      running_(running),
      features_(features),
      log_(log),
      clock_(clock),
      publications_(publications),
      statistics_(statistics),
      pause_(pause),
      alone_(std::move(alone)),
      told_expired_(std::make_unique<ToldExpired>()),
      hidden_fields_(std::make_unique<HiddenFields>()) {}

Expiry::~Expiry() = default;

void Expiry::records_undone() {
  told_expired_->undone();
  key_order_.records_undone();
  field_order_.records_undone();
}

void Expiry::tick() { hidden_fields_->tick(clock_.monotonic_us()); }

void Expiry::note_expiry(std::string_view key, std::span<const std::string_view> names) {
  if (!noted_.has_value()) return;
  noted_->push_back({base::copy_of_long(key), {names.begin(), names.end()}});
}

// The record that has set the expiry may still be undone.
void Expiry::depend_on_expiry_of(const Entry& entry) {
  if (!log_.leading() || entry.stamp().hlc <= log_.commit_hlc()) return;
  running_.basis.dependency = std::max(running_.basis.dependency, log_.lsn_of(entry.stamp().hlc));
}

// --- Keys.

// False: an expired key is only hidden. During CLIENT PAUSE a read deletes nothing, unless another
// node could become the leader and, with a clock that is behind, show the key again.
bool Expiry::may_delete_expired() const {
  if (!log_.leading() || log_.disk().full()) return false;
  if (pause_.mode(clock_.monotonic_us()) == ClientPause::Mode::kNone) return true;
  const Session* session = running_.session;
  const bool reads =
      session != nullptr && (session->activity.last_command->flags & command_flag::kReadOnly);
  return !reads || !alone_();
}

bool Expiry::doubted(const Entry& entry) const {
  const ClockDoubt& doubt = features_.regions.doubt;
  return doubt.refuses_keys() && entry.stamp().hlc <= doubt.refuses_up_to &&
         due_only_by_clock(entry);
}

bool Expiry::may_still_live(const Entry& entry) const {
  const storage::Hlc until = features_.regions.doubt.hides_up_to;
  return until != storage::Hlc{0} && entry.stamp().hlc <= until && due_only_by_clock(entry);
}

// A plain write deletes it: Regions::names_doubted_key has refused those that name it to build on
// it.
bool Expiry::only_hides(int database, const Entry& entry) const {
  if (hides_due(database) || features_.shards.hides(database, entry.key())) return true;
  if (!storage::is_of_clients(database) || !may_still_live(entry)) return false;
  const Session* session = running_.session;
  return session == nullptr || session->inside.any() ||
         !(session->activity.last_command->flags & command_flag::kWrite);
}

bool Expiry::due_only_by_clock(const Entry& entry) const {
  const ClockDoubt& doubt = features_.regions.doubt;
  if (entry.expires_by(clock_.due_ms())) {
    return !entry.expires_by(doubt.due_ms) && !features_.regions->gave_expiry(entry);
  }
  return entry.has_due_fields(clock_.due_ms()) &&
         entry.count_due_fields({clock_.due_ms()}) > entry.count_due_fields({doubt.due_ms});
}

const Entry* Expiry::without_expired(int database, const Entry& entry) {
  if (!expired(entry)) {
    return entry.fields_expire() && !has_pile(entry) ? without_due_fields(database, entry) : &entry;
  }
  if (log_.leading() && doubted(entry)) return &entry;
  if (only_hides(database, entry)) {
    depend_on_expiry_of(entry);
  } else if (may_delete_expired()) {
    expire(database, entry);
  } else if (log_.leading()) {
    running_.basis.expired_unlogged = true;
    if (alone_() && !entry.told_expired()) {
      entry.tell_expired();
      told_expired_->add(database, entry.key());
    }
  }
  return nullptr;
}

void Expiry::expire(int database, const Entry& entry) {
  // The entry moves into the inverse: its key stays readable until the record is committed.
  const std::string_view key = entry.key();
  note_expiry(key);
  changes_.apply({.kind = EffectKind::kDelete,
                  .database = database,
                  .expired = database != storage::kSystemDatabase,
                  .key = key});
  if (database != storage::kSystemDatabase) ++statistics_.expired_keys;
  publications_.notify('x', "expired", key, database);
}

bool Expiry::expire_some() {
  int expired_keys = 0;
  // First the keys that were hidden from clients as expired: if the clock was set back since, the
  // loop below does not find them.
  told_expired_->committed(log_.commit().lsn);
  for (; expired_keys < kExpiredPerRecord && changes_.room_in_record() > 0; ++expired_keys) {
    const ToldExpired::Key* key = told_expired_->next(log_.next().lsn);
    if (key == nullptr) break;
    const Entry* entry = keyspace().find(key->database, key->name);
    if (entry != nullptr) without_expired(key->database, *entry);
  }
  const bool told_remain = expired_keys == kExpiredPerRecord;
  // Request ids go first: new ones are refused while expired ones take their room.
  const std::vector<int>& databases = keyspace().databases();
  for (size_t i = 0; i <= databases.size(); ++i) {
    const int database = i == 0 ? storage::kSystemDatabase : databases[i - 1];
    if (hides_due(database) || keyspace().expires(database) == 0) continue;
    const auto table = keyspace().table(database);
    while (expired_keys < kExpiredPerRecord && changes_.room_in_record() > 0) {
      const Entry* entry = key_order_.next(database, table->expiries(), clock_.due_ms());
      if (entry == nullptr || !expired(*entry)) break;
      if (entry->expiry_ms() > features_.regions.doubt.due_ms) break;
      expire(database, *entry);
      ++expired_keys;
    }
  }
  // A slice changes the hash's digest, by which told_expired_ remembers hidden fields. So those go
  // first.
  const bool fields_remain = !told_remain && expire_some_fields();
  changes_.seal();
  return expired_keys == kExpiredPerRecord || fields_remain;
}

// --- Fields of hashes.

// Fields that were hidden from clients are no pile: told_expired_ knows them by the hash's digest,
// so the first change has to remove them all.
bool Expiry::has_pile(const Entry& entry) const {
  const DueFields due{clock_.due_ms()};
  if (!entry.has_due_fields(due.until_ms) || expired(entry) || !is_pile(entry, due)) return false;
  if (doubted(entry) || may_still_live(entry)) return false;
  return !told_expired_->any_fields() ||
         told_expired_->fields_until(keyspace().entry_digest(entry)) == 0;
}

ExpiryMs Expiry::fields_due_until(const Entry& hash) const {
  if (!told_expired_->any_fields()) return clock_.due_ms();
  return std::max(clock_.due_ms(), told_expired_->fields_until(keyspace().entry_digest(hash)));
}

const Entry* Expiry::without_due_fields(int database, const Entry& hash) {
  const ExpiryMs until_ms = fields_due_until(hash);
  if (!hash.has_due_fields(until_ms) || (log_.leading() && doubted(hash))) return &hash;
  if (only_hides(database, hash)) {
    depend_on_expiry_of(hash);
  } else if (may_delete_expired()) {
    return expire_fields(database, hash, {until_ms});
  } else if (log_.leading()) {
    running_.basis.expired_unlogged = true;
    if (alone_()) {
      told_expired_->add_fields(database, hash.key(), keyspace().entry_digest(hash), until_ms);
    }
  }
  if (hash.all_fields_due({until_ms})) return nullptr;
  return hidden_fields_->hide(keyspace(), hash, until_ms);
}

const Entry* Expiry::without_pile(int database, const Entry& hash) {
  if (!hash.has_due_fields(clock_.due_ms())) return &hash;
  return without_due_fields(database, hash);
}

const Entry* Expiry::without_named_fields(int database, const Entry& hash,
                                          std::span<const std::string_view> names) {
  const DueFields due{clock_.due_ms()};
  if (!hash.has_due_fields(due.until_ms)) return &hash;
  const storage::Elements fields = hash.elements(keyspace().hash_seed());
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
  if (only_hides(database, hash) || !may_delete_expired() ||
      change.size() > changes_.room_in_record() / 4) {
    return without_pile(database, hash);
  }
  const std::string key = base::copy_of_long(hash.key());
  note_expiry(key, taken);
  statistics_.expired_fields += taken.size();
  return remove_as_expired(database, key, change);
}

const Entry* Expiry::expire_fields(int database, const Entry& hash, DueFields due) {
  const std::string key = base::copy_of_long(hash.key());
  note_expiry(key);
  due.most = hash.count_due_fields(due);
  statistics_.expired_fields += due.most;
  std::string change = encode_due_fields(due);
  name_due_fields(hash, due, changes_.room_in_record() / 4, change);
  return remove_as_expired(database, key, change);
}

const Entry* Expiry::remove_as_expired(int database, std::string_view key,
                                       std::string_view change) {
  changes_.apply_to_collection({.kind = storage::EffectKind::kChange,
                                .database = database,
                                .type = storage::ValueType::kHash,
                                .event = storage::CollectionEvent::kHashExpired,
                                .key = key,
                                .value = change});
  return keyspace().find(database, key);
}

void Expiry::expire_slice_of(int database, const Entry& hash) {
  expire_fields(database, hash, {clock_.due_ms(), fields_per_slice(hash)});
  changes_.seal();
}

bool Expiry::expire_some_fields() {
  constexpr uint64_t kFieldsPerHash = 3;  // what a change costs by itself
  uint64_t work = 0;
  for (const int database : keyspace().databases()) {
    if (hides_due(database) || keyspace().hashes_with_expiring_fields(database) == 0) continue;
    const auto table = keyspace().table(database);
    while (work < kFieldsPerRecord && changes_.room_in_record() > 0) {
      const Entry* hash = field_order_.next(database, table->field_expiries(), clock_.due_ms());
      DueFields due{std::min(clock_.due_ms(), features_.regions.doubt.due_ms)};
      if (hash == nullptr || !hash->has_due_fields(due.until_ms) || doubted(*hash)) break;
      // A hash that goes as a whole does so at once, and is freed in slices like any other.
      if (!hash->all_fields_due(due)) due.most = fields_per_slice(*hash);
      work += kFieldsPerHash + field_weight(*hash) * hash->count_due_fields(due);
      expire_fields(database, *hash, due);
    }
  }
  return work >= kFieldsPerRecord;
}

}  // namespace kvorum::server
