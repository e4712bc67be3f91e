// The keys of kSystemDatabase that hold the definitions of search indexes, and lists of words.
// Their names and contents are part of the formats on disk.
#pragma once

#include <string_view>

#include "storage/keyspace/keyspace.h"

namespace kvorum::storage {

// A hash from each index's name to the further arguments of its FT.CREATE, as the rows of a list.
// It has the aliases too (storage/search/definition.h).
inline constexpr std::string_view kIndexesKey = "indexes";
// Sorted sets (storage/search/word_lists.h).
inline constexpr std::string_view kSynonymsKey = "synonyms", kDictionariesKey = "dictionaries";
// A flush of kIndexedDatabase deletes them.
inline constexpr std::string_view kSearchKeys[] = {kIndexesKey, kSynonymsKey, kDictionariesKey};
// As in Redis, no other database has indexes.
inline constexpr int kIndexedDatabase = 0;

// Null if there are none.
[[nodiscard]] inline const Entry* find_index_definitions(const Keyspace& keyspace) {
  const Entry* entry = keyspace.find(kSystemDatabase, kIndexesKey);
  return entry != nullptr && entry->type() == ValueType::kHash ? entry : nullptr;
}

}  // namespace kvorum::storage
