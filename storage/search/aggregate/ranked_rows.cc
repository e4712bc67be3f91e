#include "storage/search/aggregate/ranked_rows.h"

#include <utility>

namespace kvorum::search::aggregate {
namespace {

Value sort_value_of(const Result& result, const Order& order) {
  using enum Order::By;
  if (order.by == kNumber) return Value::of_number_or_missing(result.sort_number);
  if (order.by == kDistance)
    return Value::of_number_or_missing(result.more->distances[order.distance]);
  const bool has_text = order.by == kText && result.more->sort_text.has_value();
  return has_text ? Value::of_text(*result.more->sort_text) : Value();
}

class RankedLoader final : public Stage {
 public:
  RankedLoader(std::unique_ptr<Stage> loader, const Search& search)
      : loader_(std::move(loader)), search_(search) {}

  Pull next(Row& row) override {
    const Pull pull = loader_->next(row);
    if (pull == Pull::kItem) append_rank(search_, row);
    return pull;
  }

 private:
  const std::unique_ptr<Stage> loader_;
  const Search& search_;
};

}  // namespace

std::vector<SortKey> RankSlots::keys_for(const Order& order) const {
  if (order.by == Order::By::kAge) return {{stamp}};
  if (order.by == Order::By::kScore) return {{score, /*descending=*/true}, {stamp}};
  return {{sort_value, order.descending}, {stamp, order.descending}};
}

void append_rank(const Search& search, Row& row) {
  const Result& result = search.result();
  const bool has_distance = result.more != nullptr && !result.more->distances.empty();
  row.push_back(Value::of_stored_integer(static_cast<int64_t>(result.stamp.value())));
  row.push_back(search.has_scores() ? Value::of_number(result.score) : Value());
  row.push_back(has_distance ? Value::of_number_or_missing(result.more->distances.front())
                             : Value());
  row.push_back(sort_value_of(result, search.order()));
}

std::unique_ptr<Stage> make_ranked_loader(std::span<const Load> loads, size_t own_slots,
                                          Search& search, Run& run) {
  return std::make_unique<RankedLoader>(make_loader(loads, own_slots, search, run), search);
}

}  // namespace kvorum::search::aggregate
