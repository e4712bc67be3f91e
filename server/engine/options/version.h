// kvorum's version, which INFO, LOLWUT and --version show.
#pragma once

#include <optional>
#include <string_view>

namespace kvorum::server {

inline constexpr std::string_view kVersion = "0.8.0";

// 0x070400 for "7.4.0"; nullopt unless the text is three numbers from 0 to 255.
[[nodiscard]] std::optional<int> version_number(std::string_view text);

}  // namespace kvorum::server
