#include "tools/index_definitions.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/search/definition.h"
#include "storage/types/quoted_bytes.h"
#include "storage/values/collection.h"
#include "storage/values/row.h"

namespace kvorum::tools {
namespace {

// As one would type it into redis-cli. It is never cut, so that the index can be made from it.
std::string typed_argument(std::string_view argument) {
  const auto is_plain = [](char c) {
    return c > ' ' && c <= '~' && c != '"' && c != '\'' && c != '\\';
  };
  if (!argument.empty() && std::ranges::all_of(argument, is_plain)) return std::string(argument);
  return base::concat("\"", absl::CHexEscape({argument.data(), argument.size()}), "\"");
}

std::string describe_stored_definition(const storage::Row& row) {
  const std::string name = storage::quoted_bytes(row.name);
  if (const auto index = search::decode_alias(row.value))
    return base::concat("define alias ", name, " of ", storage::quoted_bytes(*index));
  std::string text = base::concat("define index ", name, ":");
  for (const std::string_view argument : arguments_of_definition(row.value))
    text += " " + typed_argument(argument);
  return text;
}

}  // namespace

std::vector<std::string_view> arguments_of_definition(std::string_view stored) {
  std::vector<std::string_view> arguments;
  for (storage::Row row; storage::take_row(stored, storage::RowTail::kNothing, row);)
    arguments.push_back(row.name);
  return arguments;
}

bool changes_indexes(const storage::Effect& effect) {
  return effect.database == storage::kSystemDatabase && effect.key == storage::kIndexesKey;
}

std::optional<std::string> describe_index_change(const storage::Effect& effect) {
  using storage::CollectionChange;
  if (!changes_indexes(effect)) return std::nullopt;
  if (effect.kind == storage::EffectKind::kDelete) return "drop all indexes and aliases";
  std::string_view rows = effect.value;
  auto change = CollectionChange::kPut;
  if (effect.kind == storage::EffectKind::kChange && !rows.empty()) {
    change = static_cast<CollectionChange>(rows.front());
    rows.remove_prefix(1);
  }
  const bool defines = change == CollectionChange::kPut;
  const auto tail = defines ? storage::RowTail::kValue : storage::RowTail::kNothing;
  std::string text;
  for (storage::Row row; storage::take_row(rows, tail, row);) {
    if (!text.empty()) text += "; ";
    text += defines ? describe_stored_definition(row) : "drop " + storage::quoted_bytes(row.name);
  }
  return text;
}

}  // namespace kvorum::tools
