// Which keys an effect changes. Pure functions, any thread.
#pragma once

#include "storage/keyspace/effect.h"

namespace kvorum::storage {

// Calls visit(database, key) for each key that the effect names and changes. Bases are no keys.
template <class Visit>
void for_each_changed_key(const Effect& effect, const Visit& visit) {
  switch (effect.kind) {
    case EffectKind::kSet:
    case EffectKind::kSplice:
    case EffectKind::kChange:
    case EffectKind::kSetExpiry:
    case EffectKind::kDelete:
      if (is_base_table(effect.database)) return;
      return visit(effect.database, effect.key);
    case EffectKind::kRename:
      visit(effect.database, effect.key);
      return visit(effect.database, effect.other_key);
    case EffectKind::kMove:
      visit(effect.database, effect.key);
      return visit(effect.other_database, effect.key);
    case EffectKind::kCopy:
      if (is_base_table(effect.other_database)) return;
      return visit(effect.other_database, effect.other_key);
    case EffectKind::kSwapDatabases:
    case EffectKind::kFlush:  // see replaces_database()
    case EffectKind::kMerge:
    case EffectKind::kForgetTombstones:
    case EffectKind::kRegionNote:
      return;
  }
}

// True if the effect flushes or swaps databases of clients.
inline bool replaces_databases(const Effect& effect) {
  return effect.kind == EffectKind::kSwapDatabases ||
         (effect.kind == EffectKind::kFlush && !is_base_table(effect.database));
}

// True if it flushes or swaps this one.
inline bool replaces_database(const Effect& effect, int database) {
  if (!replaces_databases(effect) || !is_of_clients(database)) return false;
  return effect.database == database || effect.database == kAllDatabases ||
         (effect.kind == EffectKind::kSwapDatabases && effect.other_database == database);
}

}  // namespace kvorum::storage
