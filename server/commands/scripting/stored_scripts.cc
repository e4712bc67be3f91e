#include "server/commands/scripting/stored_scripts.h"

namespace kvorum::server {

std::optional<std::string_view> stored_script(const storage::Keyspace& keyspace,
                                              std::string_view sha) {
  const storage::Entry* entry = keyspace.find(storage::kSystemDatabase, storage::kScriptsKey);
  if (entry == nullptr || entry->type() != storage::ValueType::kHash) return std::nullopt;
  const storage::Elements::Place place = entry->elements_by_name(keyspace.hash_seed()).find(sha);
  if (place.at_end()) return std::nullopt;
  return place.row().value;
}

}  // namespace kvorum::server
