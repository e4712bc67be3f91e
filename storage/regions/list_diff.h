// Finds where two versions of a list differ, without reading the long part that they share. Belongs
// to the loop, as entries do.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "storage/values/elements.h"

namespace kvorum::storage {

struct HashedList {
  Elements elements;
  uint64_t hash = 0;  // list_hash.h
};

// `removed` rows of the old list from `rank` on give way to `added` of the new one from `source`
// on.
struct ListHunk {
  uint64_t rank = 0, removed = 0;
  uint64_t source = 0, added = 0;
};

struct ListDiffLimits {
  uint64_t gap = 0;    // rows that one list may have more than the other, at one place
  uint64_t depth = 0;  // how far from the ends they may differ
};

// By rising rank, with equal rows between them. nullopt: they differ by more than the limits.
[[nodiscard]] std::optional<std::vector<ListHunk>> diff_lists(const HashedList& from,
                                                              const HashedList& to,
                                                              uint64_t hash_seed,
                                                              ListDiffLimits limits);

}  // namespace kvorum::storage
