// Finds the words and tags that a wildcard or a fuzzy word stands for (query.h). One thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/search/query.h"
#include "storage/search/query_budget.h"
#include "storage/search/term_column.h"

namespace kvorum::search {

// All terms that match the wildcard begin so.
[[nodiscard]] std::string fixed_prefix_of(std::string_view wildcard);

class PatternScan {
 public:
  // As TermColumn::visit_from().
  using SortedTerms = absl::FunctionRef<void(std::string_view first, TermColumn::VisitTerm)>;

  // REQUIRES: the pattern is_expanded(), and outlives this.
  explicit PatternScan(const TermPattern& pattern);
  ~PatternScan();

  [[nodiscard]] bool matches(std::string_view term, QueryBudget& budget);
  // Goes on through the terms, and visits those that match. False: it has paused.
  bool proceed(SortedTerms terms, bool may_pause, QueryBudget& budget,
               absl::FunctionRef<void(std::string_view, TermNumber)> visit);
  // The same for the dictionary of a column.
  bool proceed(const TermColumn& column, bool may_pause, QueryBudget& budget,
               absl::FunctionRef<void(TermNumber)> visit);

 private:
  class FuzzyWord;

  const TermPattern& pattern_;
  const std::unique_ptr<FuzzyWord> fuzzy_;
  const std::string prefix_;  // of all terms that match
  std::string next_;          // the terms before it have been looked at
  bool is_done_ = false;
};

}  // namespace kvorum::search
