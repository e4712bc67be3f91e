// Reproduces the order in which Redis leaves equal items when it sorts for a LIMIT or COUNT, so
// that a command replayed from Redis stores the same result here. Pure, any thread.
#pragma once

#include <algorithm>
#include <compare>
#include <cstddef>
#include <span>
#include <utility>
#include <vector>

namespace kvorum::server {

namespace partial_sort_steps {

template <typename Item, typename Compare>
size_t choose_pivot(std::span<Item> items, const Compare& compare) {
  const auto median = [&](size_t middle, size_t below, size_t above) {
    const size_t low = middle - below, high = middle + above;
    const std::weak_ordering rest = compare(items[middle], items[high]);
    const bool rises = compare(items[low], items[middle]) < 0;
    if (rises ? rest < 0 : rest > 0) return middle;
    return rises == (compare(items[low], items[high]) < 0) ? high : low;
  };
  const size_t size = items.size(), step = size / 8;
  size_t low = 0, middle = size / 2, high = size - 1;
  if (size == 7) return middle;
  if (size > 40) {
    low = median(step, step, step);
    middle = median(middle, step, step);
    high = median(high - step, step, step);
  }
  return median(middle, middle - low, high - middle);
}

// Partitions around the first item. Returns the numbers of smaller items (placed first) and of
// greater items (placed last). Equal items gather at both ends, then move to the middle.
template <typename Item, typename Compare>
std::pair<size_t, size_t> partition(std::span<Item> items, const Compare& compare) {
  size_t less_begin = 1, begin = 1, end = items.size(), greater_end = items.size();
  while (begin < end) {
    for (; begin < end; ++begin) {
      const std::weak_ordering order = compare(items[begin], items[0]);
      if (order > 0) break;
      if (order == 0) std::swap(items[less_begin++], items[begin]);
    }
    for (; begin < end; --end) {
      const std::weak_ordering order = compare(items[end - 1], items[0]);
      if (order < 0) break;
      if (order == 0) std::swap(items[--greater_end], items[end - 1]);
    }
    if (begin < end) std::swap(items[begin++], items[--end]);
  }
  const auto swap_ends = [](std::span<Item> part, size_t front) {
    const size_t count = std::min(front, part.size() - front);
    std::ranges::swap_ranges(part.first(count), part.last(count));
  };
  swap_ends(items.first(begin), less_begin);
  swap_ends(items.subspan(end), greater_end - end);
  return {begin - less_begin, greater_end - end};
}

}  // namespace partial_sort_steps

// Puts the items from `begin` to `end` into order, as if all were sorted. A part is sorted by
// Bentley and McIlroy's quicksort, the whole by glibc's qsort(), which is stable.
template <typename Item, typename Compare>
void sort_as_redis_does(std::vector<Item>& items, size_t begin, size_t end,
                        const Compare& compare) {
  std::vector<std::pair<size_t, size_t>> parts = {{0, items.size()}};
  while (!parts.empty()) {
    const auto [from, to] = parts.back();
    parts.pop_back();
    if (to <= begin || from >= end) continue;
    const std::span<Item> part = std::span(items).subspan(from, to - from);
    if (part.size() < 7 || end - begin == items.size()) {
      std::stable_sort(part.begin(), part.end(),
                       [&](const Item& a, const Item& b) { return compare(a, b) < 0; });
      continue;
    }
    std::swap(part[0], part[partial_sort_steps::choose_pivot(part, compare)]);
    const auto [less, greater] = partial_sort_steps::partition(part, compare);
    parts.emplace_back(from, from + less);
    parts.emplace_back(to - greater, to);
  }
}

}  // namespace kvorum::server
