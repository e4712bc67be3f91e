// GROUPBY. The groups come in the order of their keys.
#include <algorithm>
#include <utility>

#include "absl/container/btree_map.h"
#include "storage/search/aggregate/reduction.h"
#include "storage/search/aggregate/stage.h"

namespace kvorum::search::aggregate {
namespace {

class Grouper final : public Stage {
 public:
  Grouper(const GroupStep& step, Stage& input, Run& run)
      : step_(step), input_(input), run_(run), key_(step.keys.size()), places_(step.keys.size()) {}

  Pull next(Row& row) override;
  void release(ReleaseSlice& slice) override;

 private:
  struct KeyLess {
    bool operator()(const Row& a, const Row& b) const {
      return std::is_lt(std::lexicographical_compare_three_way(a.begin(), a.end(), b.begin(),
                                                               b.end(), compare_values));
    }
  };

  // False: it has paused.
  bool gather();
  // Goes on with the input row. False: it is done.
  bool add_more_of_row();
  // A row with lists among its keys joins a group for each combination of their items.
  void find_next_group();

  const GroupStep& step_;
  Stage& input_;
  Run& run_;
  absl::btree_map<Row, std::vector<Reduction>, KeyLess> groups_;
  Row input_row_, key_;
  std::vector<size_t> places_;  // the next combination
  bool has_more_combinations_ = false;
  std::vector<Reduction>* group_ = nullptr;  // to which the row is being added
  size_t next_reducer_ = 0, next_item_ = 0;
  Row results_;  // of the reducers of the first group, as far as they have finished
  bool is_amid_row_ = false, has_seen_all_ = false;
};

Pull Grouper::next(Row& row) {
  if (!gather()) return Pull::kPause;
  if (groups_.empty()) return Pull::kEnd;
  auto& [key, reductions] = *groups_.begin();
  if (step_.share == GroupStep::Share::kOfShard) {
    for (const Reduction& each : reductions) each.append_state(results_);
  }
  for (size_t i = results_.size(); i < reductions.size(); ++i) {
    std::optional<Value> result = reductions[i].finish(step_.reducers[i], run_);
    if (!result.has_value()) return Pull::kPause;
    results_.push_back(*std::move(result));
  }
  run_.budget.spend(16 + 4 * step_.row_size);
  row = key;
  row.insert(row.end(), results_.begin(), results_.end());
  row.resize(step_.row_size);
  results_.clear();
  groups_.erase(groups_.begin());
  return Pull::kItem;
}

bool Grouper::gather() {
  while (!has_seen_all_) {
    const Pull pull = is_amid_row_ ? Pull::kItem : input_.next(input_row_);
    if (pull == Pull::kItem) is_amid_row_ = add_more_of_row();
    has_seen_all_ = pull == Pull::kEnd;
    if (has_seen_all_) run_.set_total(groups_.size());
    if (pull == Pull::kPause || run_.budget.must_pause()) return false;
  }
  return true;
}

bool Grouper::add_more_of_row() {
  if (group_ == nullptr) find_next_group();
  for (; next_reducer_ < group_->size(); ++next_reducer_) {
    Reduction& reduction = (*group_)[next_reducer_];
    const Reducer& reducer = step_.reducers[next_reducer_];
    if (step_.share == GroupStep::Share::kJoining) {
      reduction.join(
          reducer,
          std::span(input_row_).subspan(key_.size() + next_reducer_ * Reduction::kStateSlots));
    } else if (!reduction.add(reducer, input_row_, next_item_, run_)) {
      return true;
    }
  }
  group_ = nullptr;
  next_reducer_ = 0;
  return has_more_combinations_;
}

void Grouper::find_next_group() {
  has_more_combinations_ = false;
  for (size_t i = 0; i < key_.size(); ++i) {
    const std::span<const Value> items = items_of(input_row_[step_.keys[i]]);
    key_[i] = items.empty() || items[places_[i]].is_null() ? Value::null() : items[places_[i]];
    if (has_more_combinations_) continue;
    has_more_combinations_ = ++places_[i] < items.size();
    if (!has_more_combinations_) places_[i] = 0;
  }
  run_.budget.spend(kTreeSteps + 2 * step_.reducers.size());
  run_.budget.may_allocate(bytes_of(key_));
  const auto [group, is_new] = groups_.try_emplace(key_, step_.reducers.size());
  if (is_new) run_.budget.may_allocate(step_.reducers.size() * sizeof(Reduction));
  group_ = &group->second;
}

void Grouper::release(ReleaseSlice& slice) {
  while (!groups_.empty()) {
    auto& [key, reductions] = *groups_.begin();
    for (Reduction& reduction : reductions) reduction.release(slice);
    if (slice.is_over()) return;
    slice.count(2 + key.size() + reductions.size());
    groups_.erase(groups_.begin());
  }
}

}  // namespace

std::unique_ptr<Stage> make_stage(const GroupStep& step, Stage& input, Run& run) {
  return std::make_unique<Grouper>(step, input, run);
}

}  // namespace kvorum::search::aggregate
