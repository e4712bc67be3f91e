#include "storage/search/aggregate/pipeline.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace kvorum::search {

// A first step that only counts its groups needs one match of each. Other types than tags and texts
// have values that are equal and yet shown differently, so there it matters which match is oldest.
Selection selection_for(const AggregatePlan& plan) {
  using aggregate::Load;
  using aggregate::Reducer;
  Selection selection{.with_scores = plan.with_scores};
  const std::vector<aggregate::Step>& steps = plan.steps.in_order;
  const auto* const group =
      steps.empty() ? nullptr : std::get_if<aggregate::GroupStep>(&steps.front());
  const auto counts = [](const Reducer& each) { return each.kind == Reducer::Kind::kCount; };
  if (group == nullptr || !std::ranges::all_of(group->reducers, counts)) return selection;
  std::vector<ComparedField> fields;
  for (const Load& load : plan.steps.loads) {
    if (!std::ranges::contains(group->keys, load.slot)) continue;
    const bool of_hash = load.source == Load::Source::kHashField;
    if (load.field == nullptr || !(load.field->type == FieldType::kTag ||
                                   (of_hash && load.field->type == FieldType::kText))) {
      return selection;
    }
    fields.push_back({load.field, of_hash && load.is_sortable &&
                                      (!load.is_named || load.field->sorts_as_written)});
  }
  selection.alike_in = std::move(fields);
  return selection;
}

void Pipeline::add_steps(std::span<const aggregate::Step> steps) {
  for (const aggregate::Step& step : steps)
    add(std::visit([&](const auto& kind) { return make_stage(kind, last(), run_); }, step));
}

void Pipeline::add_own_step(aggregate::Step step) {
  add_steps({&own_steps_.emplace_front(std::move(step)), 1});
}

void Pipeline::add_plan(const AggregatePlan& plan, MatchStream& matches) {
  add(make_loader(plan.steps.loads, plan.steps.row_size, matches, run_));
  add_steps(plan.steps.in_order);
}

Pull Pipeline::advance() {
  if (ended_) return Pull::kEnd;
  if (run_.budget.must_pause()) return Pull::kPause;
  const Pull pull = stages_.back()->next(row_);
  if (!run_.budget.status().ok()) return Pull::kPause;
  ended_ = pull == Pull::kEnd;
  return pull;
}

void Pipeline::visit_row(const aggregate::Steps& steps,
                         absl::FunctionRef<void(std::string_view, const Value&)> visit) const {
  for (const aggregate::Column& column : steps.columns) {
    const Value& value = row_[column.slot].shown();
    if (!value.is_missing()) visit(column.name, value);
  }
  if (!steps.whole_hash.has_value()) return;
  const std::span<const Value> fields = row_[*steps.whole_hash].list();
  for (size_t i = 0; i < fields.size() && run_.budget.spend(steps.columns.size()); i += 2) {
    if (std::ranges::count(steps.columns, fields[i].text(), &aggregate::Column::name) == 0)
      visit(fields[i].text(), fields[i + 1]);
  }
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
