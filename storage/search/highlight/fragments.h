// Chooses the parts of a text that its summary shows. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "storage/search/highlight/options.h"
#include "storage/search/query_budget.h"

namespace kvorum::search::highlight {

// A word or pattern of the query.
struct QueryTerm {
  uint32_t number = 0;
  uint32_t weight = 0;
};

// A word of the text that matches.
struct Hit {
  size_t begin = 0, end = 0;  // in bytes
  size_t position = 0;        // among the words, without stop words
  QueryTerm term = {};
};

struct Fragment {
  std::span<const Hit> hits = {};
  uint64_t weight = 0;        // of its different terms together
  size_t begin = 0, end = 0;  // in bytes, with the context around the hits
};

// The heaviest groups of hits, in the text's order. No byte is in more than two of them.
[[nodiscard]] std::vector<Fragment> choose_fragments(std::string_view text,
                                                     std::span<const Hit> hits,
                                                     const Summary& summary, QueryBudget& budget);
// The summary of a text without hits.
[[nodiscard]] std::string_view beginning_of(std::string_view text, const Summary& summary,
                                            QueryBudget& budget);

}  // namespace kvorum::search::highlight
