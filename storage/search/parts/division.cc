#include "storage/search/parts/division.h"

#include <algorithm>
#include <numeric>
#include <ranges>
#include <tuple>
#include <utility>
#include <variant>

#include "storage/search/aggregate/reduction.h"
#include "storage/search/highlight/query_words.h"
#include "storage/search/hybrid/fusion.h"

namespace kvorum::search {
namespace {

using aggregate::GroupStep;
using aggregate::PageStep;
using aggregate::RankSlots;
using aggregate::Reduction;
using aggregate::Step;

bool has_scored_leaf(const Query& query) {
  return query.kind == Query::Kind::kWord || query.kind == Query::Kind::kEverything ||
         std::ranges::any_of(query.children, has_scored_leaf);
}

bool scores_need_counts(const QueryRequest& request, const Selection& selection) {
  return needs_scores(selection, request) && request.scoring != Scoring::kDocScore &&
         has_scored_leaf(request.query);
}

bool has_summaries(const Request& request) {
  if (!request.highlighting.has_value()) return false;
  const auto& summaries = request.highlighting->summaries;
  return summaries.of_all.has_value() || !summaries.named.empty();
}

uint64_t most_matches_of(const QueryRequest& request) {
  return request.nearest == nullptr ? UINT64_MAX : request.nearest->count;
}

bool divides_scores(const QueryRequest& request, bool with_scores) {
  return with_scores && request.scoring == Scoring::kBm25StdNorm;
}

// With KNN, the best score is that of the nearest keys of all shards.
void add_score_divider(const QueryRequest& request, const RankSlots& slots,
                       std::vector<aggregate::Slot> quotients, const PartRows& rows,
                       Pipeline& pipeline) {
  ScoreDivision division{slots.score, std::move(quotients), std::nullopt};
  if (request.nearest == nullptr) division.best = rows.best_score();
  pipeline.add(make_score_divider(std::move(division), pipeline.last(), pipeline.run()));
}

// True if the page of FT.SEARCH can be chosen only once the nearest keys of all shards are known.
bool needs_all_nearest(const Request& request) {
  if (request.nearest == nullptr || request.selection.count == 0) return false;
  const Order order = order_of(request.selection, request);
  return order.by != Order::By::kDistance || order.distance != 0 || order.descending ||
         divides_scores(request, request.selection.with_scores);
}

// How far the shards run the steps of an aggregate.
struct DividedSteps {
  explicit DividedSteps(const AggregatePlan& plan);

  std::span<const Step> of_rows;  // APPLY and FILTER, which only the shards run
  // The step after those, if both sides run it. At most one is not null.
  const GroupStep* group = nullptr;
  const PageStep* page = nullptr;
  std::span<const Step> rest;
};

DividedSteps::DividedSteps(const AggregatePlan& plan) : rest(plan.steps.in_order) {
  if (plan.request.nearest != nullptr || divides_scores(plan.request, plan.with_scores)) return;
  const auto filters = [](const Step& step) {
    return std::holds_alternative<aggregate::FilterStep>(step);
  };
  const auto next = std::ranges::find_if_not(rest, [&](const Step& step) {
    return filters(step) || std::holds_alternative<aggregate::ApplyStep>(step);
  });
  const std::span<const Step> before(rest.begin(), next);
  const auto* const groups = next == rest.end() ? nullptr : std::get_if<GroupStep>(&*next);
  const auto* const pages = next == rest.end() ? nullptr : std::get_if<PageStep>(&*next);
  // Without a step that sees all rows, the total depends on how many rows FILTER has dropped when
  // the reply is full. Only the merging knows that.
  const bool sets_total = groups != nullptr || (pages != nullptr && pages->sees_all_rows());
  if (!sets_total && std::ranges::any_of(before, filters)) return;
  of_rows = before;
  page = pages;
  if (groups != nullptr && std::ranges::all_of(groups->reducers, Reduction::has_small_state))
    group = groups;
  rest = rest.subspan(before.size() + (group != nullptr || page != nullptr ? 1 : 0));
}

size_t size_of_shards_group(const GroupStep& group) {
  return group.keys.size() + Reduction::kStateSlots * group.reducers.size();
}

uint64_t end_of_page(uint64_t offset, uint64_t count) { return count == 0 ? 0 : offset + count; }

// The parts' totals are those of all rows already, and a page without rows would count again.
void add_page_of_merged(Merging merging, uint64_t offset, uint64_t count, PartRows& rows,
                        Pipeline& pipeline) {
  pipeline.add(make_merger(rows, std::move(merging), pipeline.run()));
  if (count != 0) pipeline.add_own_step(PageStep{{}, offset, count});
}

}  // namespace

bool needs_counts(const Request& request) {
  return scores_need_counts(request, request.selection) || has_summaries(request);
}

bool needs_counts(const AggregatePlan& plan) {
  return scores_need_counts(plan.request, {.with_scores = plan.with_scores});
}

bool needs_counts(const HybridPlan& plan) {
  return scores_need_counts(plan.text, text_selection_for(plan));
}

Counts count_for(const Request& request, const SearchBasis& basis) {
  Counts counts = count_for_scores(request, basis);
  if (has_summaries(request))
    std::ignore = highlight::QueryWords(request, basis.index, basis.budget, &counts);
  return counts;
}

Counts count_for(const AggregatePlan& plan, const SearchBasis& basis) {
  return count_for_scores(plan.request, basis);
}

Counts count_for(const HybridPlan& plan, const SearchBasis& basis) {
  return count_for_scores(plan.text, basis);
}

Selection part_selection_for(const Request& request) {
  Selection selection = request.selection;
  selection.count = needs_all_nearest(request) ? request.nearest->count
                                               : end_of_page(selection.offset, selection.count);
  selection.offset = 0;
  return selection;
}

Selection part_selection_for(const AggregatePlan& plan) {
  Selection selection = selection_for(plan);
  if (DividedSteps(plan).group == nullptr) selection.alike_in.reset();
  return selection;
}

void add_part(const AggregatePlan& plan, Search& search, Pipeline& pipeline) {
  const DividedSteps steps(plan);
  const auto& loads = plan.steps.loads;
  const size_t row_size = plan.steps.row_size;
  pipeline.add(steps.group != nullptr
                   ? make_loader(loads, row_size, search, pipeline.run())
                   : make_ranked_loader(loads, row_size, search, pipeline.run()));
  pipeline.add_steps(steps.of_rows);
  if (steps.group != nullptr) {
    GroupStep own = *steps.group;
    own.share = GroupStep::Share::kOfShard;
    own.row_size = size_of_shards_group(own);
    pipeline.add_own_step(std::move(own));
  } else if (const PageStep* const page = steps.page) {
    pipeline.add_own_step(
        PageStep{page->keys, 0, end_of_page(page->offset, page->count), page->counts_all});
  }
}

void add_merge(const Request& request, const RankSlots& slots, PartRows& rows, Pipeline& pipeline) {
  const Selection& selection = request.selection;
  std::vector<aggregate::SortKey> keys = slots.keys_for(order_of(selection, request));
  const bool chooses_nearest = needs_all_nearest(request);
  if (chooses_nearest) {
    pipeline.add(make_merger(rows, {slots.row_size}, pipeline.run()));
    pipeline.add_own_step(PageStep{{{slots.distance}, {slots.stamp}}, 0, request.nearest->count});
  } else {
    add_page_of_merged({slots.row_size, keys, most_matches_of(request)}, selection.offset,
                       selection.count, rows, pipeline);
  }
  if (divides_scores(request, selection.with_scores))
    add_score_divider(request, slots, {slots.score}, rows, pipeline);
  if (chooses_nearest)
    pipeline.add_own_step(PageStep{std::move(keys), selection.offset, selection.count});
}

void add_merge(const AggregatePlan& plan, PartRows& rows, Pipeline& pipeline) {
  const DividedSteps steps(plan);
  const RankSlots slots(plan.steps.row_size);
  if (steps.group != nullptr) {
    GroupStep joining = *steps.group;
    joining.share = GroupStep::Share::kJoining;
    std::ranges::iota(joining.keys, 0);
    pipeline.add(make_merger(rows, {size_of_shards_group(joining)}, pipeline.run()));
    pipeline.add_own_step(std::move(joining));
  } else if (const PageStep* const page = steps.page) {
    std::vector<aggregate::SortKey> keys = page->keys;
    keys.push_back({slots.stamp, !keys.empty() && keys.back().descending});
    add_page_of_merged({slots.row_size, std::move(keys)}, page->offset, page->count, rows,
                       pipeline);
  } else {
    const Merging merging{slots.row_size, slots.keys_for(order_of({}, plan.request)),
                          most_matches_of(plan.request)};
    pipeline.add(make_merger(rows, merging, pipeline.run()));
  }
  if (divides_scores(plan.request, plan.with_scores)) {
    std::vector<aggregate::Slot> quotients;
    for (const aggregate::Load& load : plan.steps.loads) {
      if (load.source == aggregate::Load::Source::kScore) quotients.push_back(load.slot);
    }
    add_score_divider(plan.request, slots, std::move(quotients), rows, pipeline);
  }
  pipeline.add_steps(steps.rest);
}

void add_merge(const HybridPlan& plan, PartRows& rows, Pipeline& pipeline) {
  const SideSlots slots(plan);
  pipeline.add(make_merger(rows, {slots.rank.row_size, slots.keys()}, pipeline.run()));
  add_fusion_and_steps(plan, pipeline);
}

}  // namespace kvorum::search
