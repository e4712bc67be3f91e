// Which keys an effect changes. Pure functions, any thread.
#pragma once

#include <cstdint>

#include "storage/keyspace/effect.h"

namespace kvorum::storage {

[[nodiscard]] inline bool is_base_table(int database) {
  return database >= kFirstBaseTable && database < kTableCount;
}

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
    case EffectKind::kFlush:  // see replaced_databases()
    case EffectKind::kMerge:
    case EffectKind::kForgetTombstones:
    case EffectKind::kRegionNote:
      return;
  }
}

// The databases that the effect flushes or swaps: bit n stands for database n.
inline uint32_t replaced_databases(const Effect& effect) {
  if (effect.kind == EffectKind::kSwapDatabases) {
    return 1u << effect.database | 1u << effect.other_database;
  }
  if (effect.kind != EffectKind::kFlush) return 0;
  if (effect.database == kAllDatabases) return (1u << kDatabaseCount) - 1;
  return effect.database < kDatabaseCount ? 1u << effect.database : 0;
}

}  // namespace kvorum::storage
