// The names of scripts. Pure function, any thread.
#pragma once

#include <string>
#include <string_view>

namespace kvorum::server {

inline constexpr size_t kSha1Digits = 40;

// In lower case.
[[nodiscard]] std::string sha1_hex(std::string_view bytes);

}  // namespace kvorum::server
