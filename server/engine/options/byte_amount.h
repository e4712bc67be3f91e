// A number of bytes with one of Redis's units, in any letter case. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kvorum::server {

// "64mb" is 67108864, and "64m" is 64000000. Nullopt if it is no such number, or too large.
[[nodiscard]] std::optional<int64_t> parse_bytes(std::string_view text);
// 67108864 is "64mb"; a number that no such unit divides stays as it is.
[[nodiscard]] std::string bytes_text(int64_t bytes);

}  // namespace kvorum::server
