#include "server/regions/merge/bases.h"

#include <string>

namespace kvorum::server {

using storage::Entry;

bool Bases::was_missing(int database, std::string_view key) const {
  return changes_.keyspace().find(mark_.base_table,
                                  storage::base_key(database, key, /*missing=*/true)) != nullptr;
}

const Entry* Bases::find(int database, std::string_view key) const {
  const storage::Keyspace& keyspace = changes_.keyspace();
  if (keyspace.size(mark_.base_table) > 0) {
    const Entry* const saved = keyspace.find(mark_.base_table, storage::base_key(database, key));
    if (saved != nullptr || was_missing(database, key)) return saved;
  }
  const Entry* const entry = keyspace.find(database, key);
  return entry != nullptr && entry->stamp().hlc <= mark_.unchanged_until[database] ? entry
                                                                                   : nullptr;
}

void Bases::save(int database, const Entry* entry) {
  if (entry == nullptr || entry->stamp().hlc > mark_.unchanged_until[database]) return;
  const std::string name = storage::base_key(database, entry->key());
  if (changes_.keyspace().find(mark_.base_table, name) != nullptr ||
      was_missing(database, entry->key())) {
    return;
  }
  changes_.apply_here({.kind = storage::EffectKind::kCopy,
                       .database = database,
                       .other_database = mark_.base_table,
                       .key = entry->key(),
                       .other_key = name});
}

}  // namespace kvorum::server
