// Parts of the errors that search gives. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/text.h"

namespace kvorum::search {

// The beginning of a client's text.
[[nodiscard]] inline std::string_view excerpt(std::string_view text) { return text.substr(0, 128); }

[[nodiscard]] inline std::string no_such_parameter(std::string_view name) {
  return base::concat("No such parameter `", excerpt(name), "`");
}

// For a feature of Redis's search that kvorum lacks.
[[nodiscard]] inline std::string not_supported(std::string_view feature) {
  return base::concat("ERR ", feature, " is not supported by kvorum's search");
}

}  // namespace kvorum::search
