#include "server/engine/effect_events.h"

#include <string_view>

#include "server/engine/keyspace_events.h"
#include "server/engine/publications.h"
#include "storage/keyspace/entry.h"
#include "storage/keyspace/keyspace.h"

namespace kvorum::server {

namespace {

using storage::Effect;
using storage::EffectKind;
using storage::Entry;

void notify_collection(Publications& publications, const Effect& effect, const Entry* old) {
  if (old == nullptr) publications.notify('n', "new", effect.key, effect.database);
  const std::string_view name = event_name(effect.event);
  if (name.empty()) return;
  const bool of_any_type = effect.event == storage::CollectionEvent::kRestore;
  publications.notify(of_any_type ? 'g' : event_class(effect.type), name, effect.key,
                      effect.database);
}

void notify_set(Publications& publications, const Effect& effect, const Entry* old) {
  if (effect.type != storage::ValueType::kString) {
    return notify_collection(publications, effect, old);
  }
  if (old == nullptr) publications.notify('n', "new", effect.key, effect.database);
  publications.notify('$', "set", effect.key, effect.database);
  const storage::ExpiryMs old_expiry_ms = old == nullptr ? 0 : old->expiry_ms();
  if (effect.expiry_ms != 0 && effect.expiry_ms != old_expiry_ms) {
    publications.notify('g', "expire", effect.key, effect.database);
  }
}

void notify_splice(Publications& publications, const Effect& effect, const Entry* old) {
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
  if (effect.kind == EffectKind::kSet) return notify_set(publications, effect, old);
  if (effect.kind == EffectKind::kSplice) return notify_splice(publications, effect, old);
  if (effect.kind == EffectKind::kChange) return notify_collection(publications, effect, old);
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
