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

// Replaces `removed` rows at index `rank` of the old list with the `added` rows at index `source`
// of the new list.
struct ListHunk {
  uint64_t rank = 0, removed = 0;
  uint64_t source = 0, added = 0;
};

struct ListDiffLimits {
  uint64_t gap = 0;    // the most extra rows that either list may have at one place
  uint64_t depth = 0;  // how many rows from either end a difference may be
};

// Returns hunks by ascending rank, or nullopt if the lists differ by more than the limits.
[[nodiscard]] std::optional<std::vector<ListHunk>> diff_lists(const HashedList& from,
                                                              const HashedList& to,
                                                              uint64_t hash_seed,
                                                              ListDiffLimits limits);

}  // namespace kvorum::storage
