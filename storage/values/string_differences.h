// Finds the byte ranges to overwrite to turn one string into another. Pure, any thread.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace kvorum::storage {

struct Stretch {
  size_t begin = 0, end = 0;
};

// The ranges of `value` that differ from `old`. If the lengths differ, the last range is the added
// tail, empty if `value` is shorter. Nearby ranges are joined, as each one has an overhead.
[[nodiscard]] std::vector<Stretch> differences(std::string_view old, std::string_view value);

}  // namespace kvorum::storage
