#include "server/engine/keys/key_access.h"

#include <utility>

#include "base/check.h"
#include "server/engine/keys/key_usage.h"
#include "server/engine/options/keyspace_events.h"
#include "server/engine/replies/effect_events.h"
#include "server/engine/session/command.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;
using storage::Entry;

namespace {

// Keys deleted by one expiry record.
constexpr int kExpiredPerRecord = 64;

}  // namespace

KeyAccess::KeyAccess(RecordLog& log, const TurnClock& clock, Transactions& transactions,
                     KeyWaiters& waiters, Publications& publications, Statistics& statistics,
                     const ClientPause& pause, Alone alone)
    : keyspace_(std::make_unique<storage::Keyspace>(0)),
      log_(log),
      clock_(clock),
      transactions_(transactions),
      waiters_(waiters),
      publications_(publications),
      statistics_(statistics),
      pause_(pause),
      alone_(std::move(alone)) {}

void KeyAccess::reset(uint64_t hash_seed) {
  CHECK(!log_.started());
  replace(std::make_unique<storage::Keyspace>(hash_seed));
}

std::unique_ptr<storage::Keyspace> KeyAccess::replace(std::unique_ptr<storage::Keyspace> keyspace) {
  keyspace->access_clock() = keyspace_->access_clock();
  std::swap(keyspace_, keyspace);
  return keyspace;
}

// False: an expired key is only hidden. During CLIENT PAUSE a read deletes nothing, unless another
// node could become the leader and, with a clock that is behind, show the key again.
bool KeyAccess::may_delete_expired() const {
  if (!log_.leading() || log_.disk_full()) return false;
  if (pause_.mode(clock_.monotonic_us()) == ClientPause::Mode::kNone) return true;
  const bool reads =
      session_ != nullptr && (session_->last_command->flags & command_flag::kReadOnly);
  return !reads || !alone_();
}

inline const Entry* KeyAccess::without_expired(int database, const Entry& entry) {
  if (!expired(entry)) {
    return entry.fields_expire() && !has_pile(entry) ? without_due_fields(database, entry) : &entry;
  }
  if (may_delete_expired()) {
    expire(database, entry);
  } else if (log_.leading()) {
    basis_.expired_unlogged = true;
    if (alone_() && !entry.told_expired()) {
      entry.tell_expired();
      told_expired_.add(database, entry.key());
    }
  }
  return nullptr;
}

const Entry* KeyAccess::lookup_in(int database, std::string_view key, Lookup mode) {
  const Entry* entry = keyspace_->find(database, key);
  if (entry != nullptr && entry->anything_expires()) {
    const bool changed = basis_.changed;
    entry = without_expired(database, *entry);
    basis_.changed = changed;
  }
  if (entry == nullptr) {
    depend_on(log_.newest_removal());
    if (mode == Lookup::kRead) {
      ++statistics_.keyspace_misses;
      notify('m', "keymiss", key, database);
    }
    return nullptr;
  }
  depend_on(log_.newest_swap());
  if (log_.leading() && entry->stamp().hlc > log_.commit_hlc()) {
    depend_on(log_.lsn_of(entry->stamp().hlc));
  }
  if (mode == Lookup::kRead) ++statistics_.keyspace_hits;
  const bool touches = mode != Lookup::kPeek && (session_ == nullptr || !session_->no_touch);
  if (touches && usage_ != nullptr) {
    usage_->note(*keyspace_, database, *entry);
  } else if (touches) {
    entry->touch(keyspace_->access_clock().seconds());
  }
  return entry;
}

bool KeyAccess::apply(const Effect& effect) {
  transactions_.touch(effect, *keyspace_);
  waiters_.touch(effect);
  basis_.changed = true;
  return log_.change(effect, static_cast<uint64_t>(clock_.now_ms()));
}

void KeyAccess::change(const Effect& effect) { apply(effect); }

void KeyAccess::change_collection(const Effect& effect) {
  const bool told = publications_.wants_events();
  const bool appears = told && keyspace_->find(effect.database, effect.key) == nullptr;
  const bool emptied = apply(effect);
  if (!told) return;
  if (appears) notify('n', "new", effect.key, effect.database);
  const std::string_view event = event_name(effect.event);
  if (!event.empty()) notify(event_class(effect.type), event, effect.key, effect.database);
  if (emptied) notify('g', "del", effect.key, effect.database);
}

std::string_view KeyAccess::take_back() {
  if (log_.record_open()) log_.abandon();
  publications_.discard();
  // It may have read its own changes, and their record will never be committed.
  basis_.dependency = std::min(basis_.dependency, log_.last().lsn);
  return refusal_.empty() ? kRecordTooLong : std::exchange(refusal_, {});
}

void KeyAccess::expire(int database, const Entry& entry) {
  // The entry moves into the inverse: its key stays readable until the record is committed.
  const std::string_view key = entry.key();
  note_expiry(key);
  change({.kind = EffectKind::kDelete, .database = static_cast<uint8_t>(database), .key = key});
  if (database != storage::kSystemDatabase) ++statistics_.expired_keys;
  notify('x', "expired", key, database);
}

void KeyAccess::evict(int database, const Entry& entry, bool log_as_eviction) {
  const std::string_view key = entry.key();
  change({.kind = EffectKind::kDelete,
          .database = static_cast<uint8_t>(database),
          .evicted = log_as_eviction,
          .key = key});
  ++statistics_.evicted_keys;
  notify('e', "evicted", key, database);
}

bool KeyAccess::expire_some() {
  int expired_keys = 0;
  // First the keys that were hidden from clients as expired: if the clock was set back since, the
  // loop below does not find them.
  told_expired_.committed(log_.commit().lsn);
  for (; expired_keys < kExpiredPerRecord && room_in_record() > 0; ++expired_keys) {
    const ToldExpired::Key* key = told_expired_.next(log_.next().lsn);
    if (key == nullptr) break;
    const Entry* entry = keyspace_->find(key->database, key->name);
    if (entry != nullptr) without_expired(key->database, *entry);
  }
  const bool told_remain = expired_keys == kExpiredPerRecord;
  // Request ids go first: new ones are refused while expired ones take their room.
  for (int i = 0; i < storage::kTableCount; ++i) {
    const int database = (storage::kSystemDatabase + i) % storage::kTableCount;
    while (expired_keys < kExpiredPerRecord && room_in_record() > 0) {
      const Entry* entry = keyspace_->next_to_expire(database);
      if (entry == nullptr || !expired(*entry)) break;
      expire(database, *entry);
      ++expired_keys;
    }
  }
  // A slice changes the hash's digest, by which told_expired_ remembers hidden fields. So those go
  // first.
  const bool fields_remain = !told_remain && expire_some_fields();
  if (log_.record_open()) publications_.publish(log_.seal());
  return expired_keys == kExpiredPerRecord || fields_remain;
}

void KeyAccess::merge(storage::Stamp stamp, std::string_view effects) {
  log_.observe(stamp.hlc);
  change({.kind = EffectKind::kMerge, .stamp = stamp});
  Effect effect;
  while (!effects.empty()) {
    CHECK(storage::decode_effect(effects, effect));
    notify_effect(publications_, *keyspace_, effect, clock_.now_ms());
    change(effect);
  }
  publications_.publish(log_.seal());
}

void KeyAccess::forget_tombstones(storage::Hlc horizon) {
  change({.kind = EffectKind::kForgetTombstones, .stamp = {horizon, {}}});
  log_.seal();
}

}  // namespace kvorum::server
