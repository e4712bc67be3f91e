// Compares two values as the conditions of a path do. Pure function.
#pragma once

#include <string_view>

#include "storage/json/path.h"

namespace kvorum::json {

// Values of different kinds are never equal, and arrays and objects have no order. REQUIRES: `type`
// is kEqual, kLess, kAtMost, kGreater or kAtLeast.
[[nodiscard]] bool compare(std::string_view a, Condition::Type type, std::string_view b);

}  // namespace kvorum::json
