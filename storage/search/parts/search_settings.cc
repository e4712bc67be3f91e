#include "storage/search/parts/search_settings.h"

#include <algorithm>
#include <array>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/long_work.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/regions/fields.h"
#include "storage/search/definition.h"
#include "storage/search/word_lists.h"
#include "storage/values/collection.h"
#include "storage/values/digest.h"

namespace kvorum::search {
namespace {

using storage::Keyspace;
using storage::RowTail;

uint64_t digest_of_system_key(const Keyspace& keyspace, std::string_view key) {
  const storage::Entry* const entry = keyspace.find(storage::kSystemDatabase, key);
  return entry == nullptr ? 0 : keyspace.entry_digest(*entry);
}

uint64_t digest_of_list(const WordLists& lists, std::string_view list, uint64_t digest) {
  base::LongLoop loop;
  lists.visit(list, {}, [&](std::string_view member) {
    digest = storage::hash_long(member, digest);
    loop.step();
    return true;
  });
  return digest;
}

void visit_rows_of(const Keyspace& keyspace, std::string_view key,
                   absl::FunctionRef<void(const storage::Row&)> visit) {
  const storage::Entry* const entry = keyspace.find(storage::kSystemDatabase, key);
  if (entry == nullptr) return;
  const storage::Elements rows = entry->elements(keyspace.hash_seed());
  base::LongLoop loop;
  for (auto place = rows.begin(); !place.at_end(); place.next(), loop.step(4)) visit(place.row());
}

// A row without what may differ. The members of the sorted sets have no value.
using SettingRow = std::pair<std::string_view, std::string_view>;

SettingRow setting_in(std::string_view key, const storage::Row& row) {
  return {row.name, key == storage::kIndexesKey ? without_least_stamps(row.value) : ""};
}

// Changes of one key that all take rows, or all put them.
class ShortChanges {
 public:
  ShortChanges(void (*begin)(std::string&), RowTail tail) : begin_(begin), tail_(tail) {}

  void add(const storage::Row& row) {
    constexpr size_t kBytes = 64 << 10;
    if (all.empty() || all.back().size() + row.value.size() >= kBytes) begin_(all.emplace_back());
    storage::append_row(row, tail_, all.back());
  }

  std::vector<std::string> all;

 private:
  void (*begin_)(std::string&);
  const RowTail tail_;
};

void take_rows(const Keyspace& keyspace, std::string_view key,
               absl::flat_hash_set<SettingRow>& wanted,
               absl::FunctionRef<void(const storage::Effect&)> apply) {
  const bool is_hash = key == storage::kIndexesKey;
  ShortChanges taken(storage::begin_take, RowTail::kNothing);
  ShortChanges put(storage::begin_put, is_hash ? RowTail::kValue : RowTail::kScore);
  visit_rows_of(keyspace, key, [&](const storage::Row& row) {
    if (wanted.erase(setting_in(key, row)) == 0) taken.add({.name = row.name});
  });
  // The order of a hash set differs between processes, and a simulation has to repeat itself.
  std::vector<SettingRow> lacking(wanted.begin(), wanted.end());
  std::ranges::sort(lacking, [loop = base::LongLoop()](const auto& a, const auto& b) mutable {
    loop.step();
    return a < b;
  });
  for (const auto& [name, value] : lacking) put.add({.name = name, .value = value});
  for (const ShortChanges* changes : {&taken, &put}) {
    for (const std::string& change : changes->all) {
      apply({.kind = storage::EffectKind::kChange,
             .database = storage::kSystemDatabase,
             .type = is_hash ? storage::ValueType::kHash : storage::ValueType::kSortedSet,
             .raw = true,
             .key = key,
             .value = change});
      base::keep_alive();
    }
  }
}

}  // namespace

void SettingDigests::follow_indexes(const Keyspace& keyspace) {
  const std::pair now(digest_of_system_key(keyspace, storage::kIndexesKey),
                      digest_of_system_key(keyspace, storage::kSynonymsKey));
  if (std::exchange(indexes_and_synonyms_, now) == now) return;
  by_name_.clear();
  std::vector<std::pair<std::string_view, std::string_view>> aliases;
  const WordLists synonyms(keyspace, storage::kSynonymsKey);
  visit_rows_of(keyspace, storage::kIndexesKey, [&](const storage::Row& row) {
    if (const auto index = decode_alias(row.value)) return aliases.push_back({row.name, *index});
    const uint64_t definition =
        storage::hash_long(without_least_stamps(row.value), storage::hash_long(row.name, 0));
    by_name_.emplace(row.name, digest_of_list(synonyms, list_name({row.name}), definition) | 1);
  });
  for (const auto& [alias, index] : aliases) {
    if (const auto found = by_name_.find(index); found != by_name_.end())
      by_name_.emplace(alias, found->second);
  }
  indexes_ = 0;
  for (const auto& [name, digest] : by_name_) indexes_ += storage::hash_long(name, digest);
}

uint64_t SettingDigests::of_index(const Keyspace& keyspace, std::string_view name) {
  follow_indexes(keyspace);
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? 0 : found->second;
}

uint64_t SettingDigests::of_indexes(const Keyspace& keyspace) {
  follow_indexes(keyspace);
  return indexes_;
}

uint64_t SettingDigests::of_dictionaries(const Keyspace& keyspace) {
  const uint64_t now = digest_of_system_key(keyspace, storage::kDictionariesKey);
  if (std::exchange(dictionaries_key_, now) != now)
    dictionaries_ = digest_of_list({keyspace, storage::kDictionariesKey}, {}, 0);
  return dictionaries_;
}

std::string encode_search_settings(const Keyspace& keyspace) {
  std::string bytes;
  for (const std::string_view key : storage::kSearchKeys) {
    visit_rows_of(keyspace, key, [&](const storage::Row& row) {
      const auto [name, value] = setting_in(key, row);
      storage::append_varint(1, bytes);
      storage::append_sized(name, bytes);
      storage::append_sized(value, bytes);
    });
    storage::append_varint(0, bytes);
  }
  return bytes;
}

bool take_search_settings(const Keyspace& keyspace, std::string_view encoded,
                          absl::FunctionRef<void(const storage::Effect&)> apply) {
  std::array<absl::flat_hash_set<SettingRow>, std::size(storage::kSearchKeys)> wanted;
  storage::FieldReader fields(encoded);
  base::LongLoop loop;
  for (auto& rows : wanted) {
    for (; fields.flag(); loop.step(4)) rows.insert(SettingRow{fields.text(), fields.text()});
  }
  if (!fields.ok()) return false;
  for (size_t i = 0; i < wanted.size(); ++i)
    take_rows(keyspace, storage::kSearchKeys[i], wanted[i], apply);
  return true;
}

}  // namespace kvorum::search
