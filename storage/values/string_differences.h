// Finds the splices that make one string of another. Pure, any thread.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace kvorum::storage {

struct Stretch {
  size_t begin = 0, end = 0;
};

// The parts of `value` that differ from `old`; the last is its end if their lengths differ. A few
// equal bytes are taken along: one splice more would cost more than they do.
[[nodiscard]] std::vector<Stretch> differences(std::string_view old, std::string_view value);

}  // namespace kvorum::storage
