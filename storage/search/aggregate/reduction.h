// What one reducer has gathered of one group. One thread.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"
#include "storage/search/aggregate/stage.h"

namespace kvorum::search::aggregate {

// All calls get the same reducer.
class Reduction {
 public:
  // It can pause within a list: it then returns false, and goes on from `next_item` the next time.
  bool add(const Reducer& reducer, const Row& row, size_t& next_item, Run& run);
  // Call it after the last add(), and again after each pause, which gives nullopt.
  std::optional<Value> finish(const Reducer& reducer, Run& run);
  void release(ReleaseSlice& slice);

  // For the reducers whose state is a few numbers, whatever the order of the rows.
  static constexpr size_t kStateSlots = 4;
  [[nodiscard]] static bool has_small_state(const Reducer& reducer);
  void append_state(Row& row) const;
  // As if it had also got the rows of the reduction that has given this state.
  void join(const Reducer& reducer, std::span<const Value> state);

 private:
  struct Less {
    bool operator()(const Value& a, const Value& b) const {
      return std::is_lt(compare_values(a, b));
    }
  };
  // Of the reducers that need more than a few numbers.
  struct Gathered {
    absl::btree_map<Value, uint64_t, Less> counts;
    std::vector<Value> sample;
    Value first_by;
    ValueList list;       // what finish() has taken of `counts`, for TOLIST
    uint64_t passed = 0;  // how many values it has taken, for QUANTILE
  };

  Gathered& gathered();
  void add_item(const Reducer& reducer, const Value& item, Run& run);
  void add_number(const Reducer& reducer, const Value& number, Run& run);
  void add_first(const Reducer& reducer, const Value& value, const Row& row);
  void add_to_sample(const Reducer& reducer, const Value& value, Run& run);
  // True: it is the first of its kind.
  bool count_value(const Value& value, Run& run);
  // Empties `counts`. False: it has paused.
  bool take_counts(const Reducer& reducer, Run& run);

  uint64_t count_ = 0;
  double number_ = 0;   // the sum, or for STDDEV the mean
  double squares_ = 0;  // of the distances from the mean
  Value value_ = Value::null();
  std::unique_ptr<Gathered> gathered_;
};

}  // namespace kvorum::search::aggregate
