// Numbers as text, in values, queries and replies. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kvorum::search {

// Also "inf", "+1" and "1e3", but no "nan".
[[nodiscard]] std::optional<double> parse_real(std::string_view text);
// A whole number, 0 or more. Also "1500.0", which redis-py sends for 1.5 seconds.
[[nodiscard]] std::optional<uint64_t> parse_count(std::string_view text);
// For the value of a field: the fewest digits that read back as the same number.
[[nodiscard]] std::string text_of_stored(double number);
// For a distance or the result of an expression. As in Redis, a fraction gets 12 digits.
[[nodiscard]] std::string text_of_computed(double number);

}  // namespace kvorum::search
