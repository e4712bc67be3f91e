#include "server/commands/system_keys.h"

#include <string>

#include "server/commands/collections.h"

namespace kvorum::server {

using storage::kSystemDatabase;
using storage::ValueType;

namespace {

void change_system_key(KeyAccess& keys, std::string_view key, ValueType type,
                       std::string_view change) {
  keys.change({.kind = storage::EffectKind::kChange,
               .database = kSystemDatabase,
               .type = type,
               .raw = true,
               .key = key,
               .value = change});
}

void put_system_rows(CommandContext& context, std::string_view key, ValueType type,
                     std::string_view change) {
  const storage::Entry* entry = context.keys.keyspace().find(kSystemDatabase, key);
  const uint64_t bytes = entry == nullptr ? 0 : entry->value_bytes();
  if (!refuse_too_large(context, bytes + change.size(), change.size()))
    change_system_key(context.keys, key, type, change);
}

}  // namespace

void put_system_field(CommandContext& context, std::string_view key, std::string_view name,
                      std::string_view value) {
  std::string change;
  storage::begin_put(change);
  storage::append_row({.name = name, .value = value}, storage::RowTail::kValue, change);
  put_system_rows(context, key, ValueType::kHash, change);
}

void take_system_field(KeyAccess& keys, std::string_view key, std::string_view name) {
  std::string change;
  storage::begin_take(change);
  storage::append_row({.name = name}, storage::RowTail::kNothing, change);
  change_system_key(keys, key, ValueType::kHash, change);
}

void put_system_members(CommandContext& context, std::string_view key,
                        std::span<const std::string> members) {
  if (members.empty()) return;
  std::string change;
  storage::begin_put(change);
  for (const std::string& member : members)
    storage::append_row({.name = member}, storage::RowTail::kScore, change);
  put_system_rows(context, key, ValueType::kSortedSet, change);
}

void take_system_members(KeyAccess& keys, std::string_view key,
                         std::span<const std::string> members) {
  if (members.empty()) return;
  std::string change;
  storage::begin_take(change);
  for (const std::string& member : members)
    storage::append_row({.name = member}, storage::RowTail::kNothing, change);
  change_system_key(keys, key, ValueType::kSortedSet, change);
}

void take_system_members(KeyAccess& keys, std::string_view key, uint64_t rank, uint64_t count) {
  if (count != 0)
    change_system_key(keys, key, ValueType::kSortedSet, storage::encode_taken_range(rank, count));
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
