// Numbers in arguments and replies, written as Redis reads and writes them. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace kvorum::server {

// Decimal digits with at most a '-' before them: no spaces, no '+', no leading zeros, no "-0";
// within 64 bits. So a text that parses is exactly what std::to_chars would print.
[[nodiscard]] bool parse_integer(std::string_view text, int64_t& value);

// The whole text has to be a number for strtold; "nan" and leading white space are refused.
[[nodiscard]] bool parse_long_double(std::string_view text, long double& value);

// Like parse_long_double(), but with strtod and for a text of any length.
[[nodiscard]] bool parse_double(std::string_view text, double& value);

// Seventeen decimals without trailing zeros: what people write comes back as they wrote it.
// REQUIRES: value is finite.
[[nodiscard]] std::string text_for_people(long double value);

}  // namespace kvorum::server
