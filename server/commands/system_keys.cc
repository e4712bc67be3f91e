#include "server/commands/system_keys.h"

#include <string>

#include "server/commands/collections.h"

namespace kvorum::server {

using storage::kSystemDatabase;

namespace {

void change_system_hash(KeyAccess& keys, std::string_view key, std::string_view change) {
  keys.change({.kind = storage::EffectKind::kChange,
               .database = kSystemDatabase,
               .type = storage::ValueType::kHash,
               .raw = true,
               .key = key,
               .value = change});
}

}  // namespace

void put_system_field(CommandContext& context, std::string_view key, std::string_view name,
                      std::string_view value) {
  std::string change;
  storage::begin_put(change);
  storage::append_row({.name = name, .value = value}, storage::RowTail::kValue, change);
  const storage::Entry* entry = context.keys.keyspace().find(kSystemDatabase, key);
  const uint64_t bytes = entry == nullptr ? 0 : entry->value_bytes();
  if (refuse_too_large(context, bytes + change.size(), change.size())) return;
  change_system_hash(context.keys, key, change);
}

void take_system_field(KeyAccess& keys, std::string_view key, std::string_view name) {
  std::string change;
  storage::begin_take(change);
  storage::append_row({.name = name}, storage::RowTail::kNothing, change);
  change_system_hash(keys, key, change);
}

void set_system_key(KeyAccess& keys, std::string_view key, std::string_view value) {
  keys.change(
      {.kind = storage::EffectKind::kSet, .database = kSystemDatabase, .key = key, .value = value});
}

void delete_system_key(KeyAccess& keys, std::string_view key) {
  if (!keys.depend_on_system_key(key)) return;
  keys.change({.kind = storage::EffectKind::kDelete, .database = kSystemDatabase, .key = key});
}

}  // namespace kvorum::server
