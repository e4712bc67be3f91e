// The first stages at the leader that merges the *parts* of a search, of which each shard gives
// one. One thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "storage/search/aggregate/stage.h"

namespace kvorum::search {

// The parts have the same order at every leader.
class PartRows {
 public:
  virtual ~PartRows() = default;

  [[nodiscard]] virtual size_t parts() const = 0;
  // The sum of their totals, and the highest of their best scores.
  [[nodiscard]] virtual uint64_t total() const = 0;
  [[nodiscard]] virtual double best_score() const = 0;
  // It also pauses while the row is on its way. A row of another size is an error in the budget.
  virtual Pull next(size_t part, size_t row_size, aggregate::Row& row) = 0;
};

struct Merging {
  size_t row_size = 0;
  // By which each part is sorted. Without keys, one part comes after the other.
  std::vector<aggregate::SortKey> keys = {};
  uint64_t most_rows = UINT64_MAX;  // it limits the total too
};

std::unique_ptr<aggregate::Stage> make_merger(PartRows& rows, Merging merging, aggregate::Run& run);

// For BM25STD.NORM.
struct ScoreDivision {
  aggregate::Slot score = 0;
  std::vector<aggregate::Slot> quotients;  // they get the result
  std::optional<double> best;              // nullopt: the best among the rows
};

std::unique_ptr<aggregate::Stage> make_score_divider(ScoreDivision division,
                                                     aggregate::Stage& input, aggregate::Run& run);

}  // namespace kvorum::search
