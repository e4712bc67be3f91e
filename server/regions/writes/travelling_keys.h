// Predicates that decide which effects are replicated between regions. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "storage/keyspace/changed_keys.h"
#include "storage/keyspace/script_keys.h"
#include "storage/keyspace/users_key.h"
#include "storage/regions/region_state.h"

namespace kvorum::server {

// Only the primary region writes users and functions, for all regions.
[[nodiscard]] inline bool changes_users_or_functions(const storage::Effect& effect) {
  return effect.database == storage::kSystemDatabase &&
         (effect.key == storage::kUsersKey || effect.key == storage::kFunctionsKey);
}

// Only the primary region writes the format version that all regions have.
[[nodiscard]] inline bool sets_common_version(const storage::Effect& effect) {
  return effect.database == storage::kSystemDatabase && effect.kind == storage::EffectKind::kSet &&
         effect.key == storage::kRegionVersionKey;
}

// Every region writes request ids, and expires them by itself. No other system key expires.
[[nodiscard]] inline bool stores_request_id(const storage::Effect& effect) {
  return effect.database == storage::kSystemDatabase && effect.kind == storage::EffectKind::kSet &&
         effect.expiry_ms != 0 && effect.key.starts_with("request");
}

// True for the system keys that a joining region receives. The rest belong to one cluster: its
// scripts, its options, its own view of the regions.
[[nodiscard]] inline bool is_copied_system_key(std::string_view key, storage::ExpiryMs expiry_ms) {
  const storage::Effect set{
      .database = storage::kSystemDatabase, .key = key, .expiry_ms = expiry_ms};
  return changes_users_or_functions(set) || stores_request_id(set) || sets_common_version(set) ||
         key == storage::kConflictsKey || key == storage::kConflictCountKey;
}

// The table_bit() of each. A region has only the low databases to flush.
[[nodiscard]] inline uint32_t tables_changed_by(const storage::Effect& effect) {
  if (effect.database == storage::kAllDatabases) return storage::kLowDatabaseBits;
  uint32_t tables = storage::replaces_databases(effect) ? storage::table_bit(effect.database) : 0;
  if (effect.kind == storage::EffectKind::kSwapDatabases)
    tables |= storage::table_bit(effect.other_database);
  storage::for_each_changed_key(effect, [&tables](int table, std::string_view /*key*/) {
    tables |= storage::table_bit(table);
  });
  return tables;
}

}  // namespace kvorum::server
