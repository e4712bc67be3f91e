// Finds the best suggestions for a prefix. docs/reference/suggestions.md has the formula of their
// scores. Pure, any thread.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "storage/types/suggestions/suggestion_index.h"

namespace kvorum::storage {

struct CompletionQuery {
  std::string_view prefix = {};  // without a zero byte
  bool fuzzy = false;            // one letter may be wrong, missing or extra
  size_t most = 5;               // at least 1
};

struct Completion {
  std::string_view text;  // valid until the index changes
  float score = 0;
};

// The best come first. Equal scores are in the order of their folded texts.
[[nodiscard]] std::vector<Completion> complete_prefix(const SuggestionIndex& index,
                                                      const CompletionQuery& query);

}  // namespace kvorum::storage
