#include "server/engine/keys/effect_events.h"

#include <string_view>

#include "server/engine/keys/expiry.h"
#include "server/engine/options/keyspace_events.h"
#include "server/engine/replies/publications.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

namespace {

using storage::CollectionEvent;
using storage::Effect;
using storage::EffectKind;
using storage::Entry;

// For an effect that says its event.
void notify_named(Publications& publications, const Effect& effect, bool created) {
  const bool restored = effect.event == CollectionEvent::kRestore;
  if (created || restored) publications.notify('n', "new", effect.key, effect.database);
  const std::string_view name = event_name(effect.event);
  if (name.empty()) return;
  publications.notify(restored ? 'g' : event_class(effect.type), name, effect.key, effect.database);
  if (effect.event == CollectionEvent::kStringSetAndExpire) {
    publications.notify('g', "expire", effect.key, effect.database);
  }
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
  publications.notify('h', event_name(CollectionEvent::kHashExpired), effect.key, effect.database);
  if (!old->all_fields_due({unix_ms})) return old;
  publications.notify('g', "del", effect.key, effect.database);
  return nullptr;
}

void notify_set(Publications& publications, const Effect& effect, const Entry* old,
                int64_t unix_ms) {
  old = notify_due(publications, effect, old, unix_ms);
  if (effect.type != storage::ValueType::kString || effect.event != CollectionEvent::kNone) {
    return notify_named(publications, effect, old == nullptr);
  }
  if (old == nullptr) publications.notify('n', "new", effect.key, effect.database);
  publications.notify('$', "set", effect.key, effect.database);
  const storage::ExpiryMs old_expiry_ms = old == nullptr ? 0 : old->expiry_ms();
  if (effect.expiry_ms != 0 && effect.expiry_ms != old_expiry_ms) {
    publications.notify('g', "expire", effect.key, effect.database);
  }
}

void notify_splice(Publications& publications, const Effect& effect, const Entry* old) {
  if (effect.event != CollectionEvent::kNone)
    return notify_named(publications, effect, old == nullptr);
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

}  // namespace

void notify_effect(Publications& publications, const storage::Keyspace& keyspace,
                   const Effect& effect, int64_t unix_ms) {
  if (effect.kind == EffectKind::kSwapDatabases || effect.kind == EffectKind::kFlush ||
      effect.kind == EffectKind::kMerge || effect.kind == EffectKind::kForgetTombstones) {
    return;
  }
  const Entry* old = keyspace.find(effect.database, effect.key);
  if (effect.kind == EffectKind::kSet) return notify_set(publications, effect, old, unix_ms);
  if (effect.kind == EffectKind::kSplice) return notify_splice(publications, effect, old);
  if (effect.kind == EffectKind::kChange) return notify_named(publications, effect, old == nullptr);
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
      return;
    case EffectKind::kMove:
      notify_carried(publications, effect, "move_from", effect.other_database, effect.key,
                     "move_to");
      return;
    case EffectKind::kCopy:
      notify_carried(publications, effect, "", effect.other_database, effect.other_key, "copy_to");
      return;
    default:
      return;
  }
}

}  // namespace kvorum::server
