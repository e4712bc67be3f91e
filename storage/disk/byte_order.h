// Little-endian integers and variable-length integers in byte strings: every format of storage/ is
// made of them. Pure functions, any thread.
#pragma once

#include <bit>
#include <cstdint>
#include <cstring>
#include <string>
#include <string_view>
#include <type_traits>

namespace kvorum::storage {

static_assert(std::endian::native == std::endian::little, "formats are written by memcpy");

template <typename Integer>
void store_little_endian(char* to, Integer value) {
  static_assert(std::is_integral_v<Integer>);
  std::memcpy(to, &value, sizeof(value));
}

template <typename Integer>
[[nodiscard]] Integer load_little_endian(const char* from) {
  static_assert(std::is_integral_v<Integer>);
  Integer value;
  std::memcpy(&value, from, sizeof(value));
  return value;
}

template <typename Integer>
inline void append_little_endian(Integer value, std::string& out) {
  char bytes[sizeof(value)];
  store_little_endian(bytes, value);
  out.append(bytes, sizeof(bytes));
}

// Takes an integer from the front of `bytes`. False, taking nothing, if it is truncated.
template <typename Integer>
[[nodiscard]] inline bool take_little_endian(std::string_view& bytes, Integer& value) {
  if (bytes.size() < sizeof(value)) return false;
  value = load_little_endian<Integer>(bytes.data());
  bytes.remove_prefix(sizeof(value));
  return true;
}

inline constexpr int kMaxVarintBytes = 10;

// Bytes that store_varint writes for `value`: seven bits each, lowest first.
[[nodiscard]] constexpr size_t varint_size(uint64_t value) {
  return (static_cast<size_t>(std::bit_width(value | 1)) + 6) / 7;
}

// REQUIRES: room for varint_size(value) bytes at `to`. Returns the byte after them.
inline char* store_varint(char* to, uint64_t value) {
  while (value >= 0x80) {
    *to++ = static_cast<char>(value | 0x80);
    value >>= 7;
  }
  *to++ = static_cast<char>(value);
  return to;
}

// Takes a varint from the front of `bytes`. False, taking nothing, if it is truncated, above 64
// bits or longer than it need be: one value has one encoding.
[[nodiscard]] inline bool take_long_varint(std::string_view& bytes, uint64_t& value) {
  uint64_t result = 0;
  for (size_t i = 0; i < bytes.size() && i < kMaxVarintBytes; ++i) {
    const auto byte = static_cast<uint8_t>(bytes[i]);
    if (i == kMaxVarintBytes - 1 && byte > 1) return false;
    result |= uint64_t{byte & 0x7fu} << (7 * i);
    if (byte < 0x80) {
      if (byte == 0 && i > 0) return false;
      value = result;
      bytes.remove_prefix(i + 1);
      return true;
    }
  }
  return false;
}

// The same, and fast for a single byte, which nearly all numbers take.
[[nodiscard, gnu::always_inline]] inline bool take_varint(std::string_view& bytes,
                                                          uint64_t& number) {
  if (bytes.empty() || static_cast<uint8_t>(bytes.front()) >= 0x80) [[unlikely]] {
    // With copies, so that the caller's variables can stay in registers.
    std::string_view rest = bytes;
    uint64_t longer = 0;
    const bool taken = take_long_varint(rest, longer);
    bytes = rest;
    if (taken) number = longer;
    return taken;
  }
  number = static_cast<uint8_t>(bytes.front());
  bytes.remove_prefix(1);
  return true;
}

}  // namespace kvorum::storage
