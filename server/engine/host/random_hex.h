// Random ids, as bytes and in lower-case hexadecimal digits.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "server/engine/host/host.h"

namespace kvorum::server {

[[nodiscard]] inline std::array<uint8_t, 16> random_id(Host& host) {
  std::array<uint8_t, 16> id;
  for (uint8_t& byte : id) byte = static_cast<uint8_t>(host.random() >> 32);
  return id;
}

[[nodiscard]] inline std::string random_hex(Host& host, size_t digits) {
  std::string text;
  while (text.size() < digits) {
    constexpr std::string_view kDigits = "0123456789abcdef";
    uint64_t bits = host.random();
    for (int i = 0; i < 16; ++i, bits >>= 4) text += kDigits[bits & 15];
  }
  text.resize(digits);
  return text;
}

}  // namespace kvorum::server
