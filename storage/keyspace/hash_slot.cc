#include "storage/keyspace/hash_slot.h"

#include <array>
#include <cstdint>

#include "base/long_work.h"

namespace kvorum::storage {
namespace {

constexpr size_t kCrc16StepBytes = 8;

// [n][b]: the CRC-16/XMODEM of the byte b followed by n zeros.
constexpr auto kCrc16Tables = [] {
  constexpr uint32_t kPolynomial = 0x1021;
  std::array<std::array<uint16_t, 256>, kCrc16StepBytes> tables{};
  for (uint32_t byte = 0; byte < 256; ++byte) {
    uint32_t crc = byte << 8;
    for (auto& table : tables) {
      for (int bit = 0; bit < 8; ++bit) crc = (crc << 1) ^ ((crc & 0x8000) ? kPolynomial : 0);
      table[byte] = static_cast<uint16_t>(crc);
    }
  }
  return tables;
}();

[[gnu::always_inline]] inline uint16_t extend_crc16(uint16_t crc, std::string_view bytes) {
  const auto* at = reinterpret_cast<const uint8_t*>(bytes.data());
  const auto* const end = at + bytes.size();
  for (const auto* const whole = end - bytes.size() % kCrc16StepBytes; at != whole;
       at += kCrc16StepBytes) {
    crc = kCrc16Tables[7][at[0] ^ (crc >> 8)] ^ kCrc16Tables[6][at[1] ^ (crc & 0xff)];
    for (size_t i = 2; i < kCrc16StepBytes; ++i) crc ^= kCrc16Tables[7 - i][at[i]];
  }
  for (; at != end; ++at) crc = static_cast<uint16_t>(crc << 8) ^ kCrc16Tables[0][*at ^ (crc >> 8)];
  return crc;
}

[[gnu::noinline]] uint16_t crc16_of_long(std::string_view bytes) {
  uint16_t crc = 0;
  base::in_stretches(bytes, [&](std::string_view piece) { crc = extend_crc16(crc, piece); });
  return crc;
}

}  // namespace

std::string_view hash_tag(std::string_view key) {
  const size_t open = key.find('{');
  if (open == std::string_view::npos) return {};
  key.remove_prefix(open + 1);
  const size_t close = key.find('}');
  return close == std::string_view::npos ? std::string_view() : key.substr(0, close);
}

[[gnu::flatten]] size_t hash_slot(std::string_view key) {
  if (const std::string_view tag = hash_tag(key); !tag.empty()) key = tag;
  return (key.size() > base::kStretchBytes ? crc16_of_long(key) : extend_crc16(0, key)) %
         kHashSlots;
}

}  // namespace kvorum::storage
