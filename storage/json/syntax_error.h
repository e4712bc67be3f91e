// Explains text that simdjson has refused. simdjson gives no position for errors in strings, and
// for others one that depends on its version. Pure functions.
#pragma once

#include <string_view>

#include "absl/status/status.h"

namespace kvorum::json {

// "<what> at line 1 column 3". Columns count bytes, from 1.
absl::Status error_at(std::string_view text, size_t offset, std::string_view what);

// The first error in the text; OK if there is none.
absl::Status find_syntax_error(std::string_view text);

}  // namespace kvorum::json
