#include "storage/search/ranking.h"

#include <algorithm>
#include <compare>
#include <functional>
#include <utility>

namespace kvorum::search {

bool Ranking::is_older(const Result& a, const Result& b) const {
  if (a.stamp != b.stamp) return a.stamp < b.stamp;
  budget_.spend(16);
  return values_.key_of(a.document) < values_.key_of(b.document);
}

bool Ranking::comes_before(const Result& a, const Result& b) const {
  budget_.spend(2);
  std::partial_ordering order = std::partial_ordering::equivalent;
  bool a_has_value = true, b_has_value = true;
  if (order_.by == Order::By::kScore) {
    order = b.score <=> a.score;
  } else if (order_.by == Order::By::kText) {
    a_has_value = a.more->sort_text.has_value();
    b_has_value = b.more->sort_text.has_value();
    order = a.more->sort_text <=> b.more->sort_text;
  } else if (order_.by != Order::By::kAge) {
    const auto number_of = [this](const Result& each) {
      return order_.by == Order::By::kNumber ? each.sort_number
                                             : each.more->distances[order_.distance];
    };
    a_has_value = !std::isnan(number_of(a));
    b_has_value = !std::isnan(number_of(b));
    if (a_has_value) order = number_of(a) <=> number_of(b);
  }
  // Keys without a value come last, in both directions.
  if (a_has_value != b_has_value) return a_has_value;
  if (order_.descending) return std::is_neq(order) ? std::is_gt(order) : is_older(b, a);
  return std::is_neq(order) ? std::is_lt(order) : is_older(a, b);
}

std::optional<DocumentNumber> Ranking::add(Result result) {
  const auto before = std::bind_front(&Ranking::comes_before, this);
  std::optional<DocumentNumber> dropped;
  if (results_.size() == wanted_) {
    if (wanted_ == 0 || !comes_before(result, results_.front())) return result.document;
    dropped = results_.front().document;
    std::ranges::pop_heap(results_, before);
    results_.pop_back();
  }
  results_.push_back(std::move(result));
  std::ranges::push_heap(results_, before);
  heap_size_ = results_.size();
  return dropped;
}

bool Ranking::sort() {
  for (; heap_size_ > 1; --heap_size_) {
    std::pop_heap(results_.begin(), results_.begin() + static_cast<ptrdiff_t>(heap_size_),
                  std::bind_front(&Ranking::comes_before, this));
    if (!budget_.must_pause()) continue;
    --heap_size_;
    return false;
  }
  return true;
}

Result Ranking::take_first() {
  Result first = std::move(results_.front());
  results_.pop_front();
  return first;
}

bool Ranking::release(size_t max) {
  results_.resize(results_.size() - std::min(results_.size(), max));
  return !results_.empty();
}

}  // namespace kvorum::search
