// How many bytes an element takes in a listpack, the form in which Redis holds small collections
// and the nodes of a stream. Redis's size limits count these bytes. Pure functions, any thread.
#pragma once

#include <charconv>
#include <cstdint>
#include <string_view>
#include <system_error>

#include "storage/disk/byte_order.h"

namespace kvorum::storage {

[[nodiscard]] inline uint64_t listpack_bytes(uint64_t number) {
  if (number < 128) return 2;
  const uint64_t magnitude = static_cast<int64_t>(number) < 0 ? ~number : number;
  if (magnitude >> 12 == 0) return 3;
  if (magnitude >> 15 == 0) return 4;
  if (magnitude >> 23 == 0) return 5;
  return magnitude >> 31 == 0 ? 6 : 10;
}

[[nodiscard]] inline uint64_t listpack_bytes(std::string_view word) {
  const bool padded = (word.size() > 1 && word.front() == '0') || word.starts_with("-0");
  if (!padded && !word.empty() && word.size() <= 20 && word.front() <= '9' && word.back() <= '9') {
    int64_t number = 0;
    const char* const end = word.data() + word.size();
    const auto parsed = std::from_chars(word.data(), end, number);
    if (parsed.ec == std::errc() && parsed.ptr == end) {
      return listpack_bytes(static_cast<uint64_t>(number));
    }
  }
  const uint64_t bytes = word.size() + (word.size() < 64 ? 1 : word.size() < 4096 ? 2 : 5);
  return bytes + varint_size(bytes);
}

}  // namespace kvorum::storage
