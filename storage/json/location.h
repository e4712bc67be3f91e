// The opposite of evaluating a path: names a place in normalised text. Pure functions.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace kvorum::json {

struct Location {
  size_t begin = 0;        // of the value
  std::string path = "$";  // a plain JSONPath
};

// Whether other servers find a member of this name, given with its quotes, by a path. They differ
// in how they read escapes and empty names.
[[nodiscard]] bool is_portable_name(std::string_view name);
// REQUIRES: is_portable_name(name).
void append_name_to_path(std::string& path, std::string_view name);

// The innermost value that is or contains both the values that begin at `first` and at `last`, and
// whose path has only portable names. REQUIRES: first <= last.
[[nodiscard]] Location common_ancestor(std::string_view document, size_t first, size_t last);

}  // namespace kvorum::json
