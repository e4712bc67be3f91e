// Numbers as text, in values, queries and replies. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kvorum::search {

// Also "inf", "+1" and "1e3", but no "nan".
[[nodiscard]] std::optional<double> parse_real(std::string_view text);
// For the value of a field: the fewest digits that read back as the same number.
[[nodiscard]] std::string text_of_stored(double number);
// For a distance or the result of an expression. As in Redis, a fraction gets 12 digits.
[[nodiscard]] std::string text_of_computed(double number);

}  // namespace kvorum::search
