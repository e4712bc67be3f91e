#include "server/engine/keys/key_changes.h"

#include <utility>

#include "base/check.h"
#include "server/engine/keys/effect_events.h"
#include "server/engine/replies/tracking.h"
#include "server/engine/session/key_waiters.h"
#include "server/engine/session/transactions.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/keyspace/script_keys.h"
#include "storage/keyspace/source_key.h"
#include "storage/shards/slot_keys.h"

namespace kvorum::server {

using storage::Effect;
using storage::EffectKind;

KeyChanges::KeyChanges(RecordLog& log, const TurnClock& clock, const RunningCommand& running,
                       const Features& features, const ClusterStatus& cluster,
                       ChangeListeners listeners)
    : keyspace_(std::make_unique<storage::Keyspace>(0)),
      log_(log),
      clock_(clock),
      running_(running),
      features_(features),
      cluster_(cluster),
      listeners_(listeners) {
  listeners.publications.skip_hidden_keys(features_.shards);
}

size_t KeyChanges::visible_keys(int database) const {
  if (features_.shards.visible == nullptr || database != 0) return keyspace_->size(database);
  return storage::keys_in_slots(*keyspace_, *features_.shards.visible);
}

void KeyChanges::reset(uint64_t hash_seed) {
  CHECK(!log_.started());
  replace(std::make_unique<storage::Keyspace>(hash_seed));
}

std::unique_ptr<storage::Keyspace> KeyChanges::replace(
    std::unique_ptr<storage::Keyspace> keyspace) {
  keyspace->access_clock() = keyspace_->access_clock();
  std::swap(keyspace_, keyspace);
  return keyspace;
}

bool KeyChanges::apply_here(const Effect& effect) {
  if (listeners_.tracking.anyone()) [[unlikely]] {
    listeners_.tracking.leader_changes(effect, *keyspace_, running_.session);
  }
  if (listeners_.transactions.any_watch()) {
    listeners_.transactions.touch(effect, *keyspace_, log_.next().lsn);
  }
  listeners_.waiters.touch(effect);
  return log_.change(effect, static_cast<uint64_t>(clock_.now_ms()));
}

void KeyChanges::apply_to_collection(const Effect& effect) {
  Publications& events = listeners_.publications;
  const bool told = events.wants_events();
  if (told) notify_change(events, effect, keyspace_->find(effect.database, effect.key));
  const bool emptied = apply(effect);
  if (told && emptied) events.notify('g', "del", effect.key, effect.database);
}

void KeyChanges::apply_and_notify(const Effect& effect) {
  Publications& events = listeners_.publications;
  if (events.wants_events()) notify_effect(events, *keyspace_, effect, clock_.now_ms());
  if (apply_here(effect)) events.notify('g', "del", effect.key, effect.database);
}

void KeyChanges::set_system_key(std::string_view key, std::string_view value) {
  const EffectKind kind = value.empty() ? EffectKind::kDelete : EffectKind::kSet;
  apply_here({.kind = kind, .database = storage::kSystemDatabase, .key = key, .value = value});
}

void KeyChanges::remove_all_data() {
  apply_here({.kind = EffectKind::kFlush, .database = storage::kAllDatabases});
  set_system_key(storage::kFunctionsKey, {});
  for (const std::string_view key : storage::kSearchKeys) {
    if (keyspace_->find(storage::kSystemDatabase, key) != nullptr) set_system_key(key, {});
  }
  if (!storage::system_string(*keyspace_, storage::kSourceSearchKey).empty())
    set_system_key(storage::kSourceSearchKey, {});
}

void KeyChanges::seal() {
  if (!log_.record_open()) return;
  CHECK(cluster_.serves()) << "a record may hold what a format below the running ones lacks";
  listeners_.publications.publish(log_.seal());
}

void KeyChanges::merge(storage::Stamp stamp, std::string_view effects) {
  log_.builder().observe(stamp.hlc);
  apply({.kind = EffectKind::kMerge, .stamp = stamp});
  Effect effect;
  while (!effects.empty()) {
    CHECK(storage::decode_effect(effects, effect));
    notify_effect(listeners_.publications, *keyspace_, effect, clock_.now_ms());
    apply(effect);
  }
  seal();
}

void KeyChanges::forget_tombstones(storage::Hlc horizon) {
  apply({.kind = EffectKind::kForgetTombstones, .stamp = {horizon, {}}});
  seal();
}

}  // namespace kvorum::server
