// Compares words and tags with wildcards and fuzzy words (query.h). Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "storage/search/query.h"
#include "storage/search/query_budget.h"

namespace kvorum::search {

class TermFilter {
 public:
  // `pattern` outlives the filter. REQUIRES: it is kWildcard or kFuzzy.
  explicit TermFilter(const TermPattern& pattern);

  // All terms that pass begin so.
  [[nodiscard]] std::string_view prefix() const { return prefix_; }
  [[nodiscard]] bool passes(std::string_view term, QueryBudget& budget);

 private:
  bool is_near(std::string_view term);

  const TermPattern& pattern_;
  std::string prefix_;
  std::vector<std::string_view> letters_;  // of a fuzzy word
  std::vector<int> distances_;             // from each of its beginnings
};

}  // namespace kvorum::search
