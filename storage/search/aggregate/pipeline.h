// Runs a plan of FT.AGGREGATE, one row at a time. It can pause anywhere between two rows, also
// while it groups or sorts. One thread.
#pragma once

#include <cstdint>
#include <forward_list>
#include <memory>
#include <span>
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

// What it is given by reference must stay valid until the first release().
class Pipeline {
 public:
  // It has no stage yet.
  Pipeline(QueryBudget& budget, uint64_t seed_of_samples)
      : run_{budget, base::RandomNumbers(seed_of_samples)} {}
  Pipeline(const Pipeline&) = delete;
  Pipeline& operator=(const Pipeline&) = delete;

  // --- Building. Each stage pulls from the one that was last before it.
  [[nodiscard]] aggregate::Run& run() { return run_; }
  [[nodiscard]] aggregate::Stage& last() { return *stages_.back(); }
  void add(std::unique_ptr<aggregate::Stage> stage) { stages_.push_back(std::move(stage)); }
  void add_steps(std::span<const aggregate::Step> steps);
  // For a step that no plan has.
  void add_own_step(aggregate::Step step);
  // The loader, and all steps.
  void add_plan(const AggregatePlan& plan, MatchStream& matches);

  // Goes to the next row. An error goes to the budget, and gives kPause.
  Pull advance();
  // --- REQUIRES: the last advance() gave kItem.
  [[nodiscard]] const aggregate::Row& row() const { return row_; }
  // Visits the columns, without those that the row lacks.
  void visit_row(const aggregate::Steps& steps,
                 absl::FunctionRef<void(std::string_view name, const Value&)> visit) const;
  // The matches, or the groups of the last GROUPBY, without those that a FILTER has dropped so far.
  // REQUIRES: advance() has given kItem or kEnd.
  [[nodiscard]] uint64_t total() const { return run_.total - run_.filtered_out; }

  // Frees a little. True: there is more. Nothing else may be done with it afterwards.
  bool release();

 private:
  aggregate::Run run_;
  std::forward_list<aggregate::Step> own_steps_;
  std::vector<std::unique_ptr<aggregate::Stage>> stages_;
  aggregate::Row row_;
  bool ended_ = false;
};

}  // namespace kvorum::search
