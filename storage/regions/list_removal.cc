#include "storage/regions/list_removal.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "storage/regions/change_values.h"

namespace kvorum::storage {

namespace {

struct FoundValue {
  uint64_t rank = 0;
  uint64_t offset = 0;  // bytes of the rows that stay, between it and the end that is searched from
};

// Calls visit(rank, row) from that end on, until it returns false.
template <class Visit>
void search_list(const Elements& list, bool from_right, const Visit& visit) {
  if (!from_right) {
    uint64_t rank = 0;
    for (auto place = list.begin(); !place.at_end() && visit(rank++, place.row());) place.next();
    return;
  }
  constexpr uint64_t kRowsAtOnce = 256;
  bool more = true;
  for (uint64_t rank = list.size(); rank > 0 && more;) {
    list.visit_backwards(rank, std::min(rank, kRowsAtOnce),
                         [&](const Row& row) { more = more && visit(--rank, row); });
  }
}

// By falling rank.
std::vector<FoundValue> find_list_values(const Elements& list, std::string_view rows,
                                         bool from_right) {
  absl::flat_hash_map<std::string_view, uint64_t> wanted;
  all_rows(rows, RowTail::kNothing,
           [&wanted](const Row& row, std::string_view) { return ++wanted[row.name] != 0; });
  std::vector<FoundValue> found;
  uint64_t offset = 0;
  base::LongLoop loop;
  search_list(list, from_right, [&](uint64_t rank, const Row& row) {
    loop.step_over(row.name.size());
    const auto value = wanted.find(row.name);
    if (value == wanted.end()) {
      offset += row_bytes(row, RowTail::kNothing);
      return true;
    }
    found.push_back({rank, offset});
    if (--value->second == 0) wanted.erase(value);
    return !wanted.empty();
  });
  if (!from_right) std::reverse(found.begin(), found.end());
  return found;
}

// One exchange for all of `found`, which puts back what is between them.
std::string exchange_without(const Elements& list, std::span<const FoundValue> found) {
  std::string change;
  uint64_t rank = found.back().rank;
  begin_exchange(rank, found.front().rank + 1 - rank, change);
  base::LongLoop loop;
  for (auto place = list.at_rank(rank); !found.empty(); place.next(), ++rank, loop.step()) {
    if (rank == found.back().rank) {
      found = found.first(found.size() - 1);
    } else {
      base::append_long(change, place.bytes());
    }
  }
  return change;
}

// The usual case, a pop without a rival: the rows are the very end of the list.
bool plan_pop(const Elements& list, std::string_view rows, bool from_right, ListExchanges& plan) {
  const uint64_t count = inline_elements(ValueType::kList, 0, rows).size();
  const uint64_t size = list.size();
  if (count > size) return false;
  const uint64_t rank = from_right ? size - count : 0;
  auto place = list.at_rank(rank);
  const bool found = all_rows(rows, RowTail::kNothing, [&](const Row&, std::string_view bytes) {
    if (place.bytes() != bytes) return false;
    place.next();
    return true;
  });
  if (found) begin_exchange(rank, count, plan.emplace_back());
  return found;
}

}  // namespace

ListExchanges plan_removal(const Elements& list, std::string_view rows, bool from_right,
                           size_t effect_bytes) {
  ListExchanges plan;
  if (plan_pop(list, rows, from_right, plan)) return plan;
  const std::vector<FoundValue> found = find_list_values(list, rows, from_right);
  const auto near_previous = [&](size_t i) {
    const auto [low, high] = std::minmax(found[i - 1].offset, found[i].offset);
    return high - low <= effect_bytes;
  };
  base::LongLoop loop;
  for (size_t first = 0, end = 0; first < found.size(); first = end, loop.step()) {
    end = first + 1;
    while (end < found.size() && near_previous(end)) ++end;
    plan.push_back(exchange_without(list, std::span(found).subspan(first, end - first)));
  }
  return plan;
}

}  // namespace kvorum::storage
