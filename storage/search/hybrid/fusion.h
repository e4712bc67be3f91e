// The rows of FT.HYBRID: those of a text search and a vector search, by their combined score. The
// two searches are its *sides*. They begin at the same moment, and can pause. Belongs to the node's
// loop.
#pragma once

#include <cstddef>
#include <vector>

#include "storage/search/aggregate/pipeline.h"
#include "storage/search/aggregate/ranked_rows.h"
#include "storage/search/hybrid/hybrid_plan.h"

namespace kvorum::search {

// In a side's row, the slots of the plan are followed by the key, and then by the rank.
struct SideSlots {
  explicit SideSlots(const HybridPlan& plan) : key(plan.rows.steps.row_size) {}

  // The order of add_sides().
  [[nodiscard]] std::vector<aggregate::SortKey> keys() const {
    return {{rank.score, /*descending=*/true}, {rank.distance}, {rank.stamp}};
  }

  aggregate::Slot key;
  aggregate::RankSlots rank{key + 1};  // only the text's rows have a score
};

[[nodiscard]] Selection text_selection_for(const HybridPlan& plan);
[[nodiscard]] Selection vector_selection_for(const HybridPlan& plan);

// A first stage that gives the rows of the text search, and then those of the vector search.
void add_sides(const HybridPlan& plan, Search& text, Search& vector, Pipeline& pipeline);
// The stages that make the reply's rows of those. A side may have more rows than it needs.
void add_fusion_and_steps(const HybridPlan& plan, Pipeline& pipeline);

}  // namespace kvorum::search
