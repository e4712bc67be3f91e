#include "storage/values/row_runs.h"

#include <utility>

#include "storage/values/collection.h"
#include "storage/values/row_ranges.h"
#include "storage/values/type_methods.h"

namespace kvorum::storage {

void append_range(ByteRange range, std::string& out) {
  out.reserve(out.size() + range.size());
  while (!range.empty()) out += range.take(ByteSource::kPageBytes).view();
}

ByteRange take_some_rows(ByteRange& rows, ValueType type) {
  const ByteRange all = rows;
  for (RowRanges row; !rows.empty() && all.size() - rows.size() < 2 * ByteSource::kPageBytes;) {
    if (!take_row(rows, row_tail(type), row)) return {};
  }
  return all.before(rows);
}

std::string_view RowRuns::next() {
  if (rest_.empty() || (rest_.in_memory() && !are_later_)) return std::exchange(rest_, {}).view();
  run_.clear();
  append_range(take_some_rows(rest_, type_), run_);
  const bool is_first = !std::exchange(are_later_, true);
  const bool is_sound = is_first || is_built_in(type_)
                            ? is_value(type_, run_)
                            : !run_.empty() && methods_of(type_).compound->are_later_rows(run_);
  if (is_sound) return run_;
  std::exchange(rest_, {}).malformed();
  return {};
}

}  // namespace kvorum::storage
