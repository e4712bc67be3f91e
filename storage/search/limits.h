// The limits of indexes and queries. docs/reference/search.md lists them for users.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kvorum::search {

inline constexpr size_t kMaxIndexes = 1000;  // each change of a definition looks at all
inline constexpr size_t kMaxAliases = 1000;
inline constexpr size_t kMaxCursors = 128;  // of one index
inline constexpr size_t kMaxFields = 1024;
inline constexpr size_t kMaxTextFields = 128;
inline constexpr size_t kMaxDefinitionBytes = size_t{1} << 20;
inline constexpr size_t kMaxIndexedBytes = size_t{64} << 20;  // of one key's fields together
// What the FILTER of an index may take for one key (query_budget.h).
inline constexpr size_t kMaxFilterBytes = 4 * kMaxIndexedBytes, kMaxFilterSteps = 10'000'000;

// Of a synonym, a word of a dictionary, and the name of a group, dictionary or index that has them.
inline constexpr size_t kMaxListedWordBytes = 1024;
inline constexpr size_t kMaxSynonyms = 100'000;  // of an index; a word counts once for each group
inline constexpr size_t kMaxSynonymsInGroup = 128;
inline constexpr size_t kMaxGroupsOfWord = 16;
inline constexpr size_t kMaxDictionaryWords = 1'000'000;  // of all dictionaries together
inline constexpr size_t kMaxCheckedWords = 1024;          // by one FT.SPELLCHECK
inline constexpr size_t kMaxCheckedDictionaries = 64;

inline constexpr size_t kMaxDimensions = 32'768;
inline constexpr size_t kMaxVectorsOfKey = 1024;  // in one field
inline constexpr uint64_t kMaxLinks = 512;        // M
inline constexpr uint64_t kMaxEfConstruction = 4096;

inline constexpr size_t kMaxQueryBytes = size_t{1} << 20;
inline constexpr size_t kMaxQueryTokens = 65'536;
inline constexpr size_t kMaxQueryWords = 2 * kMaxQueryTokens;  // once they are cut and expanded
inline constexpr size_t kMaxInKeys = 65'536;
inline constexpr size_t kMaxFilters = 1024;
inline constexpr size_t kMaxReturnedFields = 1024;
inline constexpr size_t kMaxQueryDepth = 256;
inline constexpr size_t kMaxExpansions = 200'000;  // words and tags that a query's patterns match
inline constexpr size_t kMaxPatternBytes = 1024;
inline constexpr size_t kMaxTypedBytes = 512;      // of a search box; the rest is ignored
inline constexpr size_t kMaxCompletions = 50'000;  // of its last word (expansions.h)
inline constexpr size_t kMaxExplanationBytes = size_t{16} << 20;
inline constexpr uint64_t kMaxResults = 1'000'000;  // for each of the two numbers of LIMIT

}  // namespace kvorum::search
