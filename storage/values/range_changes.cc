// The bytes of the changes in range_changes.h, and what they do to a Collection.
#include "storage/values/range_changes.h"

#include <algorithm>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/disk/sized_bytes.h"
#include "storage/values/collection.h"

namespace kvorum::storage {

namespace {

uint64_t count_equal_rows(const Elements& rows, std::string_view element) {
  uint64_t count = 0;
  base::LongLoop loop;
  for (auto place = rows.begin(); !place.at_end(); place.next(), loop.step_over(element.size()))
    count += place.row().name == element ? 1 : 0;
  return count;
}

}  // namespace

std::string encode_taken_range(uint64_t rank, uint64_t count) {
  std::string change(1, static_cast<char>(CollectionChange::kTakeRange));
  append_varint(rank, change);
  append_varint(count, change);
  return change;
}

std::string encode_equal_elements(const EqualElements& equal) {
  std::string change(1, static_cast<char>(CollectionChange::kTakeEqual));
  append_varint(equal.count, change);
  change += static_cast<char>(equal.from_end);
  base::append_long(change, equal.element);
  return change;
}

bool parse_equal_elements(std::string_view change, EqualElements& equal) {
  if (!take_varint(change, equal.count) || equal.count == 0 || change.empty()) return false;
  equal.from_end = change.front() == 1;
  equal.element = change.substr(1);
  return equal.from_end || change.front() == 0;
}

// --- A range of a sorted set.

void Collection::take_range(std::string_view change, std::string* undo) {
  const auto [rank, count] = take_exchanged_range(change, size());
  const Tree before = rows_;  // the names must outlive their removal
  base::LongLoop loop;
  auto place = before.at_rank(rank);
  for (uint64_t i = 0; i < count; ++i, place.next()) {
    take(place.row().name, undo);
    loop.step_over(place.bytes().size());
  }
}

Collection::Reference Collection::share_rows() const {
  Reference shared(new Collection(type_, seed_, dropped_));
  shared->rows_ = Tree(rows_);
  return shared;
}

void Collection::put_range_back(const Collection& before, std::string_view change) {
  change.remove_prefix(1);
  const auto [rank, count] = take_exchanged_range(change, before.size());
  base::LongLoop loop;
  auto place = before.rows_.at_rank(rank);
  for (uint64_t i = 0; i < count; ++i, place.next()) {
    put(place.bytes(), nullptr);
    loop.step_over(place.bytes().size());
  }
}

// --- Equal elements of a list.

// The undo has the element once, and a bit for each row: as whole rows it could be larger than the
// list.
void Collection::take_equal(std::string_view change, std::string* undo) {
  EqualElements equal;
  CHECK(parse_equal_elements(change, equal));
  uint64_t spared = equal.from_end ? count_equal_rows(rows_, equal.element) : 0;
  spared -= std::min(spared, equal.count);
  std::string marks(undo == nullptr ? 0 : size() / 8 + 1, '\0');
  base::LongLoop loop;
  uint64_t rank = 0, taken = 0;
  while (rank < size() && taken < equal.count) {
    uint64_t run = 0;
    for (auto place = rows_.at_rank(rank); !place.at_end() && taken + run < equal.count;
         place.next(), loop.step_over(equal.element.size())) {
      const bool is_equal = place.row().name == equal.element;
      if (is_equal && spared == 0) {
        ++run;
        continue;
      }
      if (run > 0) break;
      spared -= is_equal ? 1 : 0;
      ++rank;
    }
    for (uint64_t old = rank + taken; undo != nullptr && old < rank + taken + run; ++old)
      marks[old / 8] = static_cast<char>(marks[old / 8] | 1 << old % 8);
    std::string removal;
    begin_exchange(rank, run, removal);
    exchange(std::string_view(removal).substr(1), nullptr);
    taken += run;
  }
  if (undo == nullptr) return;
  const size_t step = undo->size();
  *undo += static_cast<char>(CollectionChange::kPutEqual);
  append_sized(equal.element, *undo);
  base::append_long(*undo, marks);
  end_step(step, *undo);
}

void Collection::put_equal(std::string_view change) {
  std::string_view element;
  CHECK(take_sized(change, element));
  std::string insertion;
  base::LongLoop loop;
  for (uint64_t rank = 0; rank < 8 * change.size(); ++rank, loop.step()) {
    if ((change[rank / 8] >> rank % 8 & 1) == 0) continue;
    insertion.clear();
    begin_exchange(rank, 0, insertion);
    append_row({.name = element}, RowTail::kNothing, insertion);
    exchange(std::string_view(insertion).substr(1), nullptr);
    loop.step_over(element.size());
  }
}

}  // namespace kvorum::storage
