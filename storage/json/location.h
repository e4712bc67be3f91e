// The opposite of evaluating a path: names a place in normalised text. One thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "storage/json/scanner.h"

namespace kvorum::json {

struct Location {
  size_t begin = 0, end = 0;  // of the value
  std::string path = "$";     // a plain JSONPath
  size_t number = 0;          // among its siblings
};

// Whether other servers find a member of this name, given with its quotes, by a path. They differ
// in how they read escapes, a leading blank and empty names.
[[nodiscard]] bool is_portable_name(std::string_view name);
// REQUIRES: is_portable_name(name).
void append_name_to_path(std::string& path, std::string_view name);

// The value at `begin`, without its `end`. Reads the text before it once, where a Locator reads it
// once for each level unless the document has an index. The root if a name is not portable.
[[nodiscard]] Location locate_value(std::string_view text, size_t begin);

// Places that are asked for in the document's order take one pass together.
class Locator {
 public:
  explicit Locator(const Document& document) : document_(document) {}

  // The innermost value that is or contains both the values that begin at `first` and at `last`,
  // and whose path has only portable names. REQUIRES: first <= last.
  [[nodiscard]] Location common_ancestor(size_t first, size_t last);

 private:
  Children& children_for(size_t level, size_t container, size_t offset);

  const Document document_;
  std::vector<Children> levels_;  // where the last search went, from the root down
};

}  // namespace kvorum::json
