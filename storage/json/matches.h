// Evaluates a path in normalised text. Any thread.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/json/limits.h"
#include "storage/json/path.h"
#include "storage/json/scanner.h"

namespace kvorum::json {

// Where a value lies in its document.
struct Match {
  uint32_t begin = 0, end = 0;
  uint32_t name_begin = 0;  // without a name, the same as `begin`
  uint32_t parent = 0;      // where the array or object around it begins
  uint32_t depth = 0;       // 0: the root

  std::string_view in(std::string_view document) const { return between(document, begin, end); }
};
using Matches = std::vector<Match>;

// In the order of the selectors; ".." visits a value before its children. A value may be matched
// twice. Fails past kMaxMatches or max_scanned_bytes(). The matches' own bytes count as scanned, so
// the caller may scan each once more. The root is found without scanning.
absl::StatusOr<Matches> find_matches(const Document& document, std::span<const Step> steps,
                                     const MayAllocate& may_allocate = any_memory);

// In the document's order, without repeats and without those inside another.
[[nodiscard]] Matches outermost(Matches matches);

// The current one of the children of `parent`, still without its `end`.
[[nodiscard]] Match begin_of_child(const Match& parent, const Children& children);
[[nodiscard]] Match whole_child(const Match& parent, Children& children);

}  // namespace kvorum::json
