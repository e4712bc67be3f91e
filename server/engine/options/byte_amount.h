// A number of bytes with one of Redis's units, in any letter case. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace kvorum::server {

// "64mb" is 67108864, and "64m" is 64000000. Nullopt if it is no such number, or too large.
[[nodiscard]] std::optional<int64_t> parse_bytes(std::string_view text);

}  // namespace kvorum::server
