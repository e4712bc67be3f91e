// Divides the work of a query between the shards and the leader that merges their parts. Both sides
// derive it from the same plan. docs/internals/search.md has the rules. One thread.
#pragma once

#include "storage/search/aggregate/pipeline.h"
#include "storage/search/aggregate/ranked_rows.h"
#include "storage/search/hybrid/hybrid_plan.h"
#include "storage/search/parts/merger.h"
#include "storage/search/request.h"

namespace kvorum::search {

// Whether its scores or summaries depend on the keys of other shards (counts.h).
[[nodiscard]] bool needs_counts(const Request& request);
[[nodiscard]] bool needs_counts(const AggregatePlan& plan);
[[nodiscard]] bool needs_counts(const HybridPlan& plan);
// This shard's counts for it. An error goes to the budget.
[[nodiscard]] Counts count_for(const Request& request, const SearchBasis& basis);
[[nodiscard]] Counts count_for(const AggregatePlan& plan, const SearchBasis& basis);
[[nodiscard]] Counts count_for(const HybridPlan& plan, const SearchBasis& basis);

// Which of its matches a shard needs.
[[nodiscard]] Selection part_selection_for(const Request& request);
[[nodiscard]] Selection part_selection_for(const AggregatePlan& plan);

// The stages at a shard.
void add_part(const AggregatePlan& plan, Search& search, Pipeline& pipeline);

// The stages at the asked leader. Those of FT.SEARCH take rows with these slots, and leave the
// score for the reply in its slot.
void add_merge(const Request& request, const aggregate::RankSlots& slots, PartRows& rows,
               Pipeline& pipeline);
void add_merge(const AggregatePlan& plan, PartRows& rows, Pipeline& pipeline);
void add_merge(const HybridPlan& plan, PartRows& rows, Pipeline& pipeline);

}  // namespace kvorum::search
