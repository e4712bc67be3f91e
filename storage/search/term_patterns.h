// Finds the words and tags that a wildcard or a fuzzy word stands for (query.h). One thread.
#pragma once

#include "absl/functional/function_ref.h"
#include "storage/search/query.h"
#include "storage/search/query_budget.h"
#include "storage/search/term_column.h"

namespace kvorum::search {

// REQUIRES: the pattern is kWildcard or kFuzzy.
void visit_matching_terms(const TermColumn& column, const TermPattern& pattern, QueryBudget& budget,
                          absl::FunctionRef<void(TermNumber)> visit);

}  // namespace kvorum::search
