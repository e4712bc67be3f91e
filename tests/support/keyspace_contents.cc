#include "tests/support/keyspace_contents.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/check.h"
#include "storage/types/document/document_edit.h"
#include "storage/types/suggestions/suggestion_rows.h"
#include "tests/support/collection_model.h"
#include "tests/support/filter_model.h"

namespace kvorum::storage {

namespace {

std::string value_of_set(const Effect& effect) {
  if (!has_rows(effect.type) || effect.type == ValueType::kSuggestions)
    return std::string(effect.value);
  if (effect.type == ValueType::kFilter) return model_filter_rows(effect.value);
  return print_rows(effect.type, parse_rows(effect.type, effect.value));
}

std::string suggestions_after_change(std::string_view rows, std::string_view change) {
  const bool takes = change.front() == static_cast<char>(SuggestionChange::kTake);
  change.remove_prefix(1);
  std::map<std::string_view, Suggestion> all;
  for (Suggestion each; take_suggestion_row(rows, each);) all[each.text] = each;
  if (takes) all.erase(change);
  for (Suggestion each; !takes && take_suggestion_row(change, each);) all[each.text] = each;
  std::string changed;
  for (const auto& [text, each] : all) append_suggestion_row(each, changed);
  return changed.empty() ? std::string(kNoSuggestions) : changed;
}

// Empty stands for no value. A change creates no document, filter or dictionary of suggestions.
std::string value_after_change(const Effect& effect, std::string value) {
  if (effect.type == ValueType::kSuggestions)
    return value.empty() ? value : suggestions_after_change(value, effect.value);
  if (effect.type == ValueType::kFilter)
    return value.empty() ? value : model_filter_rows(value, effect.value);
  if (effect.type != ValueType::kDocument) return change_rows(effect.type, value, effect.value);
  DocumentEdits edits;
  CHECK(decode_document_edits(effect.value, edits));
  for (auto edit = edits.rbegin(); edit != edits.rend() && !value.empty(); ++edit)
    value.replace(edit->offset, edit->removed, edit->bytes);
  return value;
}

void apply_change(const Effect& effect, Stamp stamp, ModelDatabase& database) {
  const std::string key(effect.key);
  const auto found = database.find(key);
  const bool known = found != database.end() && found->second.type == effect.type;
  std::string rows = value_after_change(effect, known ? found->second.value : std::string());
  if (rows.empty()) {
    if (known) database.erase(key);
    return;
  }
  ModelEntry& entry = database[key];
  if (!known) entry = {};
  entry.value = std::move(rows);
  entry.type = effect.type;
  entry.raw |= effect.raw;
  entry.stamp = stamp;
}

std::string model_value(const Entry& entry, uint64_t hash_seed) {
  if (!has_rows(entry.type())) return std::string(entry.string());
  if (is_built_in(entry.type())) return model_rows(entry.type(), entry.elements(hash_seed));
  std::string rows;
  entry.as<LargeValue>().visit_encoded([&rows](std::string_view piece) { rows += piece; });
  return rows;
}

}  // namespace

const ModelDatabase& ModelContents::operator[](size_t table) const {
  static const ModelDatabase empty;
  const auto found = tables.find(static_cast<int>(table));
  return found == tables.end() ? empty : found->second;
}

bool ModelContents::operator==(const ModelContents& other) const {
  const auto is_in = [](const ModelContents& contents) {
    return [&contents](const auto& each) { return contents[each.first] == each.second; };
  };
  return std::ranges::all_of(tables, is_in(other)) &&
         std::ranges::all_of(other.tables, is_in(*this));
}

void apply_to_model(const Effect& effect, Stamp stamp, ModelContents& contents) {
  const std::string key(effect.key);
  if (effect.kind == EffectKind::kFlush) {
    if (effect.database == kAllDatabases) {
      for (auto& [table, keys] : contents.tables) {
        if (is_of_clients(table)) keys.clear();
      }
    } else {
      contents[effect.database].clear();
    }
    return;
  }
  ModelDatabase& database = contents[effect.database];
  const auto found = database.find(key);
  const bool present = found != database.end();
  const auto transfer = [&](int to_database, const std::string& to_key, bool keep) {
    if (!present || (to_database == effect.database && to_key == key)) return;
    ModelEntry entry = found->second;
    entry.stamp = stamp;
    if (!keep) database.erase(key);
    contents[static_cast<size_t>(to_database)][to_key] = entry;
  };
  switch (effect.kind) {
    case EffectKind::kSet:
      database[key] = {value_of_set(effect), effect.type, effect.raw, effect.expiry_ms, stamp};
      return;
    case EffectKind::kSplice: {
      ModelEntry& entry = database[key];
      if (entry.type != ValueType::kString) entry = {};
      entry.value.resize(effect.length, '\0');
      entry.value.replace(effect.offset, effect.value.size(), effect.value);
      entry.raw = true;
      entry.stamp = stamp;
      return;
    }
    case EffectKind::kChange:
      return apply_change(effect, stamp, database);
    case EffectKind::kSetExpiry:
      if (!present) return;
      found->second.expiry_ms = effect.expiry_ms;
      found->second.stamp = stamp;
      return;
    case EffectKind::kDelete:
      database.erase(key);
      return;
    case EffectKind::kRename:
      return transfer(effect.database, std::string(effect.other_key), false);
    case EffectKind::kMove:
      return transfer(effect.other_database, key, false);
    case EffectKind::kCopy:
      return transfer(effect.other_database, std::string(effect.other_key), true);
    case EffectKind::kSwapDatabases:
      database.swap(contents[effect.other_database]);
      return;
    case EffectKind::kMerge:
    case EffectKind::kRegionNote:
    case EffectKind::kForgetTombstones:
      return;
    case EffectKind::kFlush:
      return;
  }
}

ModelContents contents_of(const Keyspace& keyspace) {
  ModelContents contents;
  for (const int database : keyspace.tables()) {
    keyspace.for_each(database, [&](const Entry& entry) {
      std::string value = model_value(entry, keyspace.hash_seed());
      const ModelEntry model{std::move(value), entry.type(), entry.raw(), entry.expiry_ms(),
                             entry.stamp()};
      const bool added =
          contents[static_cast<size_t>(database)].emplace(std::string(entry.key()), model).second;
      CHECK(added) << "visited twice: " << entry.key();
    });
  }
  return contents;
}

}  // namespace kvorum::storage
