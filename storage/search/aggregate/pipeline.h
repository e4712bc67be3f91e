// Runs a plan of FT.AGGREGATE, one row at a time. It can pause anywhere between two rows, also
// while it groups or sorts. One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "storage/search/aggregate/plan.h"
#include "storage/search/aggregate/stage.h"
#include "storage/search/aggregate/value.h"
#include "storage/search/match_stream.h"
#include "storage/search/query_budget.h"
#include "storage/search/search.h"

namespace kvorum::search {

// Which matches a Pipeline needs for the plan.
[[nodiscard]] Selection selection_for(const AggregatePlan& plan);

class Pipeline {
 public:
  // The references must stay valid until the first release().
  Pipeline(const AggregatePlan& plan, MatchStream& matches, QueryBudget& budget,
           uint64_t seed_of_samples);
  Pipeline(const Pipeline&) = delete;
  Pipeline& operator=(const Pipeline&) = delete;

  // Goes to the next row. An error goes to the budget, and gives kPause.
  Pull advance();
  // Leaves out what the row lacks. REQUIRES: the last advance() gave kItem.
  void visit_row(absl::FunctionRef<void(std::string_view name, const Value&)> visit) const;
  // The matches, or the groups of the last GROUPBY, without those that a FILTER has dropped so far.
  // REQUIRES: advance() has given kItem or kEnd.
  [[nodiscard]] uint64_t total() const;

  // Frees a little. True: there is more. Nothing else may be done with it afterwards.
  bool release();

 private:
  const aggregate::Steps& steps_;
  MatchStream& matches_;
  aggregate::Run run_;
  std::vector<std::unique_ptr<aggregate::Stage>> stages_;  // each pulls from the one before it
  aggregate::Row row_;
  bool ended_ = false;
};

}  // namespace kvorum::search
