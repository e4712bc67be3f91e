// Rows that carry the rank of their match, so that those of several searches can be merged. One
// thread.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <vector>

#include "storage/search/aggregate/stage.h"
#include "storage/search/search.h"

namespace kvorum::search::aggregate {

// They follow a row's own slots. What the search has not computed is missing.
struct RankSlots {
  constexpr explicit RankSlots(size_t own_slots) : stamp(own_slots) {}

  // The keys that sort such rows as a search of this order has its matches.
  [[nodiscard]] std::vector<SortKey> keys_for(const Order& order) const;

  Slot stamp;
  Slot score = stamp + 1;       // not yet divided by the best one
  Slot distance = stamp + 2;    // the first, which is that of KNN
  Slot sort_value = stamp + 3;  // of SORTBY
  size_t row_size = stamp + 4;
};

// For the search's current match.
void append_rank(const Search& search, Row& row);

// As make_loader(), with ranks.
std::unique_ptr<Stage> make_ranked_loader(std::span<const Load> loads, size_t own_slots,
                                          Search& search, Run& run);

}  // namespace kvorum::search::aggregate
