// Lets strings and vectors grow only as far as a query's budget allows. One thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <type_traits>

#include "base/long_work.h"
#include "storage/search/query_budget.h"

namespace kvorum::search::highlight {

// False: the budget is spent.
template <typename Container>
[[nodiscard]] bool make_room(Container& items, size_t more, QueryBudget& budget) {
  if (items.capacity() - items.size() >= more) return budget.spend(1 + more / 16);
  const size_t capacity = std::max({items.size() + more, 2 * items.capacity(), size_t{16}});
  if (!budget.may_allocate(capacity * sizeof(typename Container::value_type))) return false;
  if constexpr (std::is_same_v<Container, std::string>) {
    base::reserve_long(items, capacity - items.size());
  } else {
    items.reserve(capacity);
  }
  return true;
}

// Does nothing once the budget is spent.
inline void append_within(std::string& out, std::string_view text, QueryBudget& budget) {
  if (make_room(out, text.size(), budget)) base::append_long(out, text);
}

}  // namespace kvorum::search::highlight
