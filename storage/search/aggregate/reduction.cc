#include "storage/search/aggregate/reduction.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <utility>

namespace kvorum::search::aggregate {

Reduction::Gathered& Reduction::gathered() {
  if (gathered_ == nullptr) gathered_ = std::make_unique<Gathered>();
  return *gathered_;
}

bool Reduction::add(const Reducer& reducer, const Row& row, size_t& next_item, Run& run) {
  if (reducer.kind == Reducer::Kind::kCount) {
    count_ += run.matches_of_row;
  } else if (reducer.kind == Reducer::Kind::kFirstValue) {
    add_first(reducer, row[*reducer.input], row);
  } else {
    const std::span<const Value> items = items_of(row[*reducer.input]);
    while (next_item < items.size()) {
      add_item(reducer, items[next_item++], run);
      if (next_item < items.size() && run.budget.must_pause()) return false;
    }
    next_item = 0;
  }
  return true;
}

void Reduction::add_item(const Reducer& reducer, const Value& item, Run& run) {
  run.budget.spend();
  if (item.is_null()) return;
  if (reducer.kind == Reducer::Kind::kSample) {
    add_to_sample(reducer, item, run);
  } else if (reducer.kind == Reducer::Kind::kCountDistinct ||
             reducer.kind == Reducer::Kind::kToList) {
    count_ += count_value(item, run) ? 1 : 0;
  } else if (item.kind() == Value::Kind::kNumber) {
    add_number(reducer, item.seen(), run);
  } else if (const std::optional<double> number = number_in(item)) {
    add_number(reducer, Value::of_number(*number), run);
  }
}

void Reduction::add_number(const Reducer& reducer, const Value& number, Run& run) {
  const bool is_first = ++count_ == 1;
  switch (reducer.kind) {
    case Reducer::Kind::kMin:
      if (is_first || Less()(number, value_)) value_ = number;
      break;
    case Reducer::Kind::kMax:
      if (is_first || Less()(value_, number)) value_ = number;
      break;
    case Reducer::Kind::kDeviation: {
      // Welford's method: a sum of squares would lose the digits that matter.
      const double from_old_mean = number.number() - number_;
      number_ += from_old_mean / static_cast<double>(count_);
      squares_ += from_old_mean * (number.number() - number_);
      break;
    }
    case Reducer::Kind::kQuantile:
      count_value(number, run);
      break;
    default:
      number_ += number.number();
  }
}

void Reduction::add_first(const Reducer& reducer, const Value& value, const Row& row) {
  bool is_better = ++count_ == 1;
  if (reducer.by.has_value()) {
    const Value& by = row[reducer.by->slot];
    Value& best = gathered().first_by;
    const std::weak_ordering order = compare_values(by, best);
    const bool is_before = reducer.by->descending ? std::is_gt(order) : std::is_lt(order);
    is_better = is_better || (!by.is_null() && (best.is_null() || is_before));
    if (is_better) best = by;
  }
  if (is_better) value_ = value.is_missing() ? Value::null() : value;
}

void Reduction::add_to_sample(const Reducer& reducer, const Value& value, Run& run) {
  std::vector<Value>& sample = gathered().sample;
  run.budget.may_allocate(value.memory_bytes());
  ++count_;
  if (sample.size() < reducer.sample_size) return sample.push_back(value);
  if (const uint64_t place = run.random.below(count_); place < sample.size()) sample[place] = value;
}

bool Reduction::count_value(const Value& value, Run& run) {
  run.budget.spend(kTreeSteps);
  run.budget.may_allocate(value.memory_bytes());
  return ++gathered().counts[value] == 1;
}

std::optional<Value> Reduction::finish(const Reducer& reducer, Run& run) {
  if (!take_counts(reducer, run)) return std::nullopt;
  const auto count = static_cast<double>(count_);
  switch (reducer.kind) {
    case Reducer::Kind::kCount:
    case Reducer::Kind::kCountDistinct:
      return Value::of_number(count);
    case Reducer::Kind::kSum:
      return Value::of_number(count_ == 0 ? NAN : number_);
    case Reducer::Kind::kAverage:
      return Value::of_number(count_ == 0 ? NAN : number_ / count);
    case Reducer::Kind::kMin:
      return count_ == 0 ? Value::of_number(HUGE_VAL) : value_;
    case Reducer::Kind::kMax:
      return count_ == 0 ? Value::of_number(-HUGE_VAL) : value_;
    case Reducer::Kind::kDeviation:
      return Value::of_number(count_ < 2 ? 0 : std::sqrt(squares_ / (count - 1)));
    case Reducer::Kind::kQuantile:
      return count_ == 0 ? Value::of_number(NAN) : value_;
    case Reducer::Kind::kFirstValue:
      return value_;
    case Reducer::Kind::kSample:
      for (Value& value : gathered().sample) gathered_->list.push_back(std::move(value));
      break;
    case Reducer::Kind::kToList:
      break;
  }
  constexpr size_t kLongList = 1024;
  Value list = Value::of_list(std::exchange(gathered().list, {}));
  if (list.list().size() > kLongList) run.long_lists.push_back(list);
  return list;
}

bool Reduction::take_counts(const Reducer& reducer, Run& run) {
  if (gathered_ == nullptr) return true;
  auto& counts = gathered_->counts;
  const bool makes_list = reducer.kind == Reducer::Kind::kToList;
  if (makes_list && gathered_->list.size() == 0) {
    if (!run.budget.may_allocate(counts.size() * sizeof(Value))) return false;
    gathered_->list.reserve(counts.size());
  }
  const double rank = std::max(1.0, std::ceil(reducer.quantile * static_cast<double>(count_)));
  while (!counts.empty()) {
    const auto& [value, times] = *counts.begin();
    if (makes_list) gathered_->list.push_back(value);
    if (static_cast<double>(gathered_->passed) < rank) value_ = value;
    gathered_->passed += times;
    counts.erase(counts.begin());
    run.budget.spend(8);
    if (run.budget.must_pause()) return false;
  }
  return true;
}

bool Reduction::has_small_state(const Reducer& reducer) {
  using enum Reducer::Kind;
  return std::ranges::contains(std::array{kCount, kSum, kAverage, kMin, kMax, kDeviation},
                               reducer.kind);
}

void Reduction::append_state(Row& row) const {
  row.insert(row.end(), {Value::of_number(static_cast<double>(count_)), Value::of_number(number_),
                         Value::of_number(squares_), value_});
}

void Reduction::join(const Reducer& reducer, std::span<const Value> state) {
  const auto number_at = [&](size_t i) { return number_in(state[i]).value_or(0); };
  const double added = number_at(0), before = static_cast<double>(count_);
  if (added == 0) return;
  count_ += static_cast<uint64_t>(added);
  if (reducer.kind == Reducer::Kind::kDeviation) {
    // The formula of Chan, Golub and LeVeque.
    const double between_means = number_at(1) - number_, share = added / (before + added);
    number_ += between_means * share;
    squares_ += number_at(2) + between_means * share * between_means * before;
    return;
  }
  number_ += number_at(1);
  const Value& other = state[3];
  if (before == 0 ||
      (reducer.kind == Reducer::Kind::kMin ? Less()(other, value_) : Less()(value_, other)))
    value_ = other;
}

void Reduction::release(ReleaseSlice& slice) {
  if (gathered_ == nullptr) return;
  slice.count(std::exchange(gathered_->sample, {}).size());
  auto& counts = gathered_->counts;
  for (; !counts.empty() && !slice.is_over(); slice.count(1)) counts.erase(counts.begin());
  while (!slice.is_over() && gathered_->list.free_last_item()) slice.count(1);
  if (!slice.is_over()) gathered_.reset();
}

}  // namespace kvorum::search::aggregate
