// Strings as normalised text spells them: only quotes, backslashes and control characters are
// escaped, each in one way. So equal strings have equal text. Pure functions.
#pragma once

#include <string>
#include <string_view>

namespace kvorum::json {

void append_quoted(std::string& out, std::string_view bytes);
// The opposite of append_quoted(). Stays in bounds on any bytes.
[[nodiscard]] std::string unquote(std::string_view quoted);
[[nodiscard]] size_t unquoted_size(std::string_view quoted);

}  // namespace kvorum::json
