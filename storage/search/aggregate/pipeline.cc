#include "storage/search/aggregate/pipeline.h"

#include <algorithm>
#include <variant>

namespace kvorum::search {

Pipeline::Pipeline(const AggregatePlan& plan, MatchStream& matches, QueryBudget& budget,
                   uint64_t seed_of_samples)
    : steps_(plan.steps), matches_(matches), run_{budget, base::RandomNumbers(seed_of_samples)} {
  stages_.push_back(aggregate::make_loader(steps_, matches, run_));
  for (const aggregate::Step& step : steps_.in_order) {
    stages_.push_back(std::visit(
        [&](const auto& kind) { return aggregate::make_stage(kind, *stages_.back(), run_); },
        step));
  }
}

Pull Pipeline::advance() {
  if (ended_) return Pull::kEnd;
  if (run_.budget.must_pause()) return Pull::kPause;
  const Pull pull = stages_.back()->next(row_);
  if (!run_.budget.status().ok()) return Pull::kPause;
  ended_ = pull == Pull::kEnd;
  return pull;
}

void Pipeline::visit_row(absl::FunctionRef<void(std::string_view, const Value&)> visit) const {
  for (const aggregate::Column& column : steps_.columns) {
    const Value& value = row_[column.slot].shown();
    if (!value.is_missing()) visit(column.name, value);
  }
  if (!steps_.whole_hash.has_value()) return;
  const std::span<const Value> fields = row_[*steps_.whole_hash].list();
  for (size_t i = 0; i < fields.size() && run_.budget.spend(steps_.columns.size()); i += 2) {
    if (std::ranges::count(steps_.columns, fields[i].text(), &aggregate::Column::name) == 0)
      visit(fields[i].text(), fields[i + 1]);
  }
}

uint64_t Pipeline::total() const {
  return (run_.total ? *run_.total : matches_.total()) - run_.filtered_out;
}

bool Pipeline::release() {
  aggregate::ReleaseSlice slice;
  row_.clear();
  for (; !stages_.empty(); stages_.pop_back()) {
    stages_.back()->release(slice);
    if (slice.is_over()) return true;
  }
  for (; !run_.long_lists.empty() && !slice.is_over(); slice.count(1)) {
    if (!run_.long_lists.back().free_last_item()) run_.long_lists.pop_back();
  }
  return slice.is_over();
}

}  // namespace kvorum::search
