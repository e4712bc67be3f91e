#include "storage/search/number_column.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "absl/container/inlined_vector.h"
#include "base/check.h"
#include "base/long_work.h"

namespace kvorum::search {
namespace {

using SortedNumbers = absl::InlinedVector<double, 4>;

SortedNumbers sorted_numbers(std::string_view cell) {
  SortedNumbers numbers;
  for (size_t i = 0; i < count_numbers(cell); ++i) numbers.push_back(number_at(cell, i));
  base::LongLoop loop;
  std::ranges::sort(numbers, [&](double a, double b) {
    loop.step();
    return a < b;
  });
  numbers.erase(std::unique(numbers.begin(), numbers.end()), numbers.end());
  return numbers;
}

}  // namespace

void NumberColumn::replace(DocumentNumber document, std::string_view from, std::string_view to) {
  if (from == to) return;
  if (is_searched_) replace_rows(document, from, to);
  first_numbers_.set(document, to.empty() ? NAN : number_at(to, 0));
  count_numbers(to) > 1 ? with_several_.add(document) : with_several_.erase(document);
  document_count_ += size_t{!to.empty()} - size_t{!from.empty()};
  if (document_count_ != 0) return;
  first_numbers_.clear();
  with_several_ = DocumentSet();
}

void NumberColumn::replace_rows(DocumentNumber document, std::string_view from,
                                std::string_view to) {
  std::array<char, 1 + sizeof(document) + sizeof(double)> row = {sizeof(document)};
  storage::store_little_endian(&row[1], document);
  const std::string_view name(&row[1], sizeof(document));
  const SortedNumbers before = sorted_numbers(from), after = sorted_numbers(to);
  base::LongLoop loop;
  for (const double number : before) {
    loop.step();
    if (std::ranges::binary_search(after, number)) continue;
    const auto place = rows_.lower_bound(number, name);
    CHECK(!place.at_end() && place.row().name == name);
    rows_.erase(place);
  }
  for (const double number : after) {
    loop.step();
    if (std::ranges::binary_search(before, number)) continue;
    std::memcpy(&row[1 + sizeof(document)], &number, sizeof(number));
    rows_.insert({row.data(), row.size()});
  }
}

uint64_t NumberColumn::count(Interval interval) const {
  if (interval.low > interval.high || rows_.size() == 0) return 0;
  constexpr std::string_view kAfterAllNames = "\xff\xff\xff\xff\xff";
  return rows_.rank_of(rows_.lower_bound(interval.high, kAfterAllNames)) -
         rows_.rank_of(rows_.lower_bound(interval.low, {}));
}

}  // namespace kvorum::search
