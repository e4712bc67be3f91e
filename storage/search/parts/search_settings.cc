#include "storage/search/parts/search_settings.h"

#include <algorithm>
#include <array>
#include <functional>
#include <iterator>
#include <span>
#include <vector>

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

// A row without what may differ. The members of the sorted sets have only a name.
struct SettingRow {
  auto operator<=>(const SettingRow&) const = default;

  std::string_view name, value = {};
  bool skips_keys = false;  // by SKIPINITIALSCAN
};

SettingRow setting_in(std::string_view key, const storage::Row& row) {
  if (key != storage::kIndexesKey) return {row.name};
  const auto [stamp, rest] = split_least_stamp(row.value);
  return {row.name, rest, stamp > kFirstStamp};
}

// Sorted. A sorted set's rows are that already.
std::vector<SettingRow> settings_of(const Keyspace& keyspace, std::string_view key) {
  std::vector<SettingRow> rows;
  visit_rows_of(keyspace, key,
                [&](const storage::Row& row) { rows.push_back(setting_in(key, row)); });
  if (key == storage::kIndexesKey) std::ranges::sort(rows);
  return rows;
}

// An index that skips keys goes on skipping the same ones. A new one has none to skip.
std::string with_own_stamp(const Keyspace& keyspace, const SettingRow& row) {
  if (!row.skips_keys) return std::string(row.value);
  storage::Hlc stamp{kFirstStamp.value() + 1};
  visit_rows_of(keyspace, storage::kIndexesKey, [&](const storage::Row& own) {
    if (own.name == row.name) stamp = std::max(stamp, split_least_stamp(own.value).least_stamp);
  });
  return with_least_stamp(row.value, stamp);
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

void take_rows(const Keyspace& keyspace, std::string_view key, std::span<const SettingRow> wanted,
               absl::FunctionRef<void(const storage::Effect&)> apply) {
  const bool is_hash = key == storage::kIndexesKey;
  ShortChanges taken(storage::begin_take, RowTail::kNothing);
  ShortChanges put(storage::begin_put, is_hash ? RowTail::kValue : RowTail::kScore);
  const std::vector<SettingRow> own = settings_of(keyspace, key);
  std::vector<SettingRow> unwanted, lacking;
  std::ranges::set_difference(own, wanted, std::back_inserter(unwanted));
  std::ranges::set_difference(wanted, own, std::back_inserter(lacking));
  base::LongLoop loop;
  for (const SettingRow& row : unwanted) {
    taken.add({.name = row.name});
    loop.step();
  }
  for (const SettingRow& row : lacking) {
    put.add({.name = row.name, .value = with_own_stamp(keyspace, row)});
    loop.step();
  }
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
    const SettingRow setting = setting_in(storage::kIndexesKey, row);
    const uint64_t definition =
        storage::hash_long(setting.value, storage::hash_long(row.name, setting.skips_keys ? 1 : 0));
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
    const std::vector<SettingRow> rows = settings_of(keyspace, key);
    storage::append_varint(rows.size(), bytes);
    for (base::LongLoop loop; const SettingRow& row : rows) {
      storage::append_sized(row.name, bytes);
      storage::append_sized(row.value, bytes);
      storage::append_varint(row.skips_keys ? 1 : 0, bytes);
      loop.step();
    }
  }
  return bytes;
}

bool take_search_settings(const Keyspace& keyspace, std::string_view encoded,
                          absl::FunctionRef<void(const storage::Effect&)> apply) {
  std::array<std::vector<SettingRow>, std::size(storage::kSearchKeys)> wanted;
  storage::FieldReader fields(encoded);
  base::LongLoop loop;
  for (auto& rows : wanted) {
    for (size_t left = fields.number(); left > 0 && fields.ok(); --left, loop.step())
      rows.push_back({fields.text(), fields.text(), fields.flag()});
    fields.require(std::ranges::adjacent_find(rows, std::greater_equal(), &SettingRow::name) ==
                   rows.end());
  }
  if (!fields.ok()) return false;
  for (size_t i = 0; i < wanted.size(); ++i)
    take_rows(keyspace, storage::kSearchKeys[i], wanted[i], apply);
  return true;
}

}  // namespace kvorum::search
