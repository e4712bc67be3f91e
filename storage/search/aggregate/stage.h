// A step of FT.AGGREGATE while it runs, and what the stages of one pipeline share. One thread.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "base/random_numbers.h"
#include "storage/search/aggregate/steps.h"
#include "storage/search/match_stream.h"
#include "storage/search/query_budget.h"

namespace kvorum::search::aggregate {

struct Run {
  void set_total(uint64_t rows) {
    total = rows;
    filtered_out = 0;
    matches_of_row = 1;
  }

  QueryBudget& budget;
  base::RandomNumbers random;
  uint64_t total = 0;           // the matches, or by the last stage that has seen all its input
  uint64_t filtered_out = 0;    // of those rows, or of the matches
  uint64_t matches_of_row = 1;  // Match::count, up to the first GROUPBY
  // A further owner for each list that would take too long to free at once.
  std::vector<Value> long_lists = {};
};

// Bounds the work of one Pipeline::release().
class ReleaseSlice {
 public:
  void count(size_t freed_values) { freed_ += freed_values; }
  [[nodiscard]] bool is_over() const { return freed_ >= kValuesPerSlice; }

 private:
  static constexpr size_t kValuesPerSlice = 2048;

  size_t freed_ = 0;
};

[[nodiscard]] inline size_t bytes_of(std::span<const Value> values) {
  size_t bytes = sizeof(Row);
  for (const Value& value : values) bytes += value.memory_bytes();
  return bytes;
}

// As in Redis, a missing value is last in both directions.
[[nodiscard]] inline std::weak_ordering compare_rows(std::span<const SortKey> keys, const Row& a,
                                                     const Row& b) {
  for (const SortKey& key : keys) {
    const Value &x = a[key.slot], &y = b[key.slot];
    if (x.is_missing() != y.is_missing()) return x.is_missing() <=> y.is_missing();
    const std::weak_ordering order = compare_values(x, y);
    if (std::is_neq(order)) return key.descending ? 0 <=> order : order;
  }
  return std::weak_ordering::equivalent;
}

class Stage {
 public:
  virtual ~Stage() = default;

  // After an error in the budget, the row means nothing. REQUIRES: it has not given kEnd.
  virtual Pull next(Row& row) = 0;
  // Frees what it holds until the slice is over. It uses neither the plan nor the budget.
  virtual void release(ReleaseSlice& /*slice*/) {}
};

std::unique_ptr<Stage> make_loader(std::span<const Load> loads, size_t row_size,
                                   MatchStream& matches, Run& run);
std::unique_ptr<Stage> make_stage(const ApplyStep& step, Stage& input, Run& run);
std::unique_ptr<Stage> make_stage(const FilterStep& step, Stage& input, Run& run);
std::unique_ptr<Stage> make_stage(const PageStep& step, Stage& input, Run& run);
std::unique_ptr<Stage> make_stage(const GroupStep& step, Stage& input, Run& run);

}  // namespace kvorum::search::aggregate
