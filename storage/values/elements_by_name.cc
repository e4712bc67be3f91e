#include "storage/values/elements_by_name.h"

#include <vector>

#include "base/long_work.h"
#include "storage/values/digest.h"

namespace kvorum::storage {

void ElementsByName::find_each(std::span<const std::string_view> names,
                               absl::FunctionRef<bool(const Elements::Place&)> visit) const {
  if (locators_ == nullptr) return rows_.find_each(names, visit);
  base::LongLoop loop;
  for (const std::string_view name : names) {
    if (!visit(find(name))) return;
    loop.step_over(name.size());
  }
}

// One cursor serves both indexes, so both stop at the same hash: the lowest at which either has
// given `count` rows.
uint64_t ElementsByName::scan(uint64_t cursor, size_t count,
                              absl::FunctionRef<void(const Row&)> visit) const {
  constexpr int kShift = Elements::kHashBitsUnused;
  constexpr uint64_t kEnd = uint64_t{1} << (64 - kShift);
  if (locators_ == nullptr || cursor >= kEnd) return rows_.scan(cursor, count, visit);
  std::vector<Row> short_members;
  uint64_t end = rows_.scan(cursor, count, [&](const Row& row) { short_members.push_back(row); });
  if (end == 0) end = kEnd;
  size_t visited = 0;
  const auto visit_long = [&](uint64_t hash, const Row& row) {
    const uint64_t at = hash >> kShift;
    if (at < end && visited >= count && at != cursor) end = at;
    if (at >= end) return false;
    visit(row);
    ++visited;
    cursor = at;
    return true;
  };
  long_names::visit_from(*locators_, *members_, cursor << kShift, visit_long);
  for (const Row& row : short_members) {
    if (hash_key(row.name, rows_.seed()) >> kShift < end) visit(row);
  }
  return end == kEnd ? 0 : end;
}

}  // namespace kvorum::storage
