#include "server/engine/keys/effect_events.h"

#include <string_view>
#include <tuple>

#include "server/engine/keys/expiry.h"
#include "server/engine/options/keyspace_events.h"
#include "server/engine/replies/publications.h"
#include "storage/keyspace/changed_fields.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/keyspace.h"
#include "storage/regions/conflict.h"
#include "storage/regions/region_state.h"
#include "storage/values/collection.h"

namespace kvorum::server {

namespace {

using storage::CollectionEvent;
using storage::Effect;
using storage::EffectKind;
using storage::Entry;

// Whether the effect is that of a command that writes a whole value, whatever was there.
bool overwrites(const Effect& effect) {
  // Each change of a short document is a set.
  if (!is_built_in(effect.type)) return false;
  if (effect.type != storage::ValueType::kString) return effect.kind == EffectKind::kSet;
  return effect.event == CollectionEvent::kStringSet ||
         effect.event == CollectionEvent::kStringSetAndExpire;
}

// For an effect that says its event.
void notify_named(Publications& publications, const Effect& effect, const Entry* old) {
  const auto notify = [&](char event_class, std::string_view event) {
    publications.notify(event_class, event, effect.key, effect.database);
  };
  const auto notify_if_overwritten = [&] {
    notify_overwritten(publications, held_type(old), effect.type, effect.key, effect.database);
  };
  const std::string_view name = event_name(effect);
  if (effect.event == CollectionEvent::kRestore) {
    notify('n', "new");
    notify('g', name);
    return notify_if_overwritten();
  }
  if (old == nullptr) notify('n', "new");
  if (name.empty()) return;
  if (overwrites(effect)) notify_if_overwritten();
  notify(event_class(effect.type), name);
  if (effect.event == CollectionEvent::kStringSetAndExpire) notify('g', "expire");
}

// A leader that announces no events does not look a key up before a plain SET, so no effect has
// removed what was due. Returns what would have been left.
const Entry* notify_due(Publications& publications, const Effect& effect, const Entry* old,
                        int64_t unix_ms) {
  if (old == nullptr) return nullptr;
  if (old->expires_by(unix_ms)) {
    publications.notify('x', "expired", effect.key, effect.database);
    return nullptr;
  }
  if (!old->fields_expire() || !old->has_due_fields(unix_ms) || is_pile(*old, {unix_ms}))
    return old;
  const std::string_view event = event_name(CollectionEvent::kHashExpired);
  publications.notify('h', event, effect.key, effect.database);
  if (publications.wants_fields()) {
    publications.notify_fields(event, effect.key, effect.database,
                               storage::names_of_due_fields(*old, {unix_ms}));
  }
  if (!old->all_fields_due({unix_ms})) return old;
  publications.notify('g', "del", effect.key, effect.database);
  return nullptr;
}

void notify_set(Publications& publications, const Effect& effect, const Entry* old,
                int64_t unix_ms) {
  old = notify_due(publications, effect, old, unix_ms);
  if (effect.type != storage::ValueType::kString || effect.event != CollectionEvent::kNone) {
    return notify_named(publications, effect, old);
  }
  if (old == nullptr) publications.notify('n', "new", effect.key, effect.database);
  notify_overwritten(publications, held_type(old), effect.type, effect.key, effect.database);
  publications.notify('$', "set", effect.key, effect.database);
  const storage::ExpiryMs old_expiry_ms = old == nullptr ? 0 : old->expiry_ms();
  if (effect.expiry_ms != 0 && effect.expiry_ms != old_expiry_ms) {
    publications.notify('g', "expire", effect.key, effect.database);
  }
}

void notify_splice(Publications& publications, const Effect& effect, const Entry* old) {
  if (effect.event != CollectionEvent::kNone) return notify_named(publications, effect, old);
  if (old == nullptr) publications.notify('n', "new", effect.key, effect.database);
  const bool string = old != nullptr && old->type() == storage::ValueType::kString;
  const uint64_t old_length = string ? old->string().size() : 0;
  const bool at_end = effect.offset == old_length;
  publications.notify('$', at_end ? "append" : "setrange", effect.key, effect.database);
}

// `to` takes the place of whatever was there.
void notify_carried(Publications& publications, const Effect& effect, std::string_view from_event,
                    int to_database, std::string_view to, std::string_view to_event) {
  publications.notify('n', "new", to, to_database);
  if (!from_event.empty()) publications.notify('g', from_event, effect.key, effect.database);
  publications.notify('g', to_event, to, to_database);
}

// Each report that is added to the list of conflicts is an event of its key.
void notify_conflicts(Publications& publications, const Effect& effect) {
  if (effect.key != storage::kConflictsKey || effect.kind != EffectKind::kChange ||
      effect.type != storage::ValueType::kList) {
    return;
  }
  std::string_view rows = effect.value.substr(1);
  std::ignore = storage::take_exchanged_range(rows, 0);
  for (storage::Row row; storage::take_row(rows, storage::RowTail::kNothing, row);) {
    if (const auto conflict = storage::decode_conflict(row.name)) {
      publications.notify('g', "conflict", conflict->key, conflict->database);
    }
  }
}

}  // namespace

void notify_effect(Publications& publications, const storage::Keyspace& keyspace,
                   const Effect& effect, int64_t unix_ms) {
  if (effect.kind == EffectKind::kSwapDatabases || effect.kind == EffectKind::kFlush ||
      effect.kind == EffectKind::kMerge || effect.kind == EffectKind::kForgetTombstones ||
      effect.kind == EffectKind::kRegionNote) {
    return;
  }
  if (effect.database == storage::kSystemDatabase) return notify_conflicts(publications, effect);
  const Entry* old = keyspace.find(effect.database, effect.key);
  if (effect.kind == EffectKind::kSet) return notify_set(publications, effect, old, unix_ms);
  if (effect.kind == EffectKind::kSplice) return notify_splice(publications, effect, old);
  if (effect.kind == EffectKind::kChange) return notify_change(publications, effect, old);
  if (old == nullptr) return;
  switch (effect.kind) {
    case EffectKind::kSetExpiry:
      publications.notify('g', effect.expiry_ms == 0 ? "persist" : "expire", effect.key,
                          effect.database);
      return;
    case EffectKind::kDelete: {
      if (effect.evicted) return publications.notify('e', "evicted", effect.key, effect.database);
      const bool expired = old->expires_by(unix_ms);
      publications.notify(expired ? 'x' : 'g', expired ? "expired" : "del", effect.key,
                          effect.database);
      return;
    }
    case EffectKind::kRename:
      notify_carried(publications, effect, "rename_from", effect.database, effect.other_key,
                     "rename_to");
      notify_overwritten(publications, held_type(keyspace.find(effect.database, effect.other_key)),
                         old->type(), effect.other_key, effect.database);
      return;
    case EffectKind::kMove:
      notify_carried(publications, effect, "move_from", effect.other_database, effect.key,
                     "move_to");
      return;
    case EffectKind::kCopy:
      notify_carried(publications, effect, "", effect.other_database, effect.other_key, "copy_to");
      notify_overwritten(publications,
                         held_type(keyspace.find(effect.other_database, effect.other_key)),
                         old->type(), effect.other_key, effect.other_database);
      return;
    default:
      return;
  }
}

void notify_change(Publications& publications, const Effect& effect, const Entry* old) {
  notify_named(publications, effect, old);
  const std::string_view event = event_name(effect);
  if (effect.type != storage::ValueType::kHash || event.empty() || !publications.wants_fields()) {
    return;
  }
  // The expiry of HSETEX names no fields: it follows the change that has set them.
  publications.notify_fields(event, effect.key, effect.database,
                             storage::changed_fields(old, effect.value));
}

void notify_overwritten(Publications& publications, HeldType before, storage::ValueType now,
                        std::string_view key, int database) {
  if (!before) return;
  publications.notify('o', "overwritten", key, database);
  if (*before != now) publications.notify('c', "type_changed", key, database);
}

}  // namespace kvorum::server
