// Versions that HELLO, INFO, LOLWUT and --version show.
#pragma once

#include <string_view>

namespace kvorum::server {

inline constexpr std::string_view kVersion = "0.1.0";
// The version of Redis that kvorum behaves like; clients choose by it what they may send.
inline constexpr std::string_view kRedisVersion = "7.0.15";

}  // namespace kvorum::server
