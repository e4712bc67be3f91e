// MurmurHash64A, which Redis's HyperLogLogs and Bloom filters are defined by. Pure, any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/long_work.h"
#include "storage/disk/byte_order.h"

namespace kvorum::storage {

[[nodiscard]] inline uint64_t murmur_hash(std::string_view element, uint64_t seed) {
  constexpr uint64_t kFactor = 0xc6a4a7935bd1e995;
  constexpr int kShift = 47;
  uint64_t hash = seed ^ element.size() * kFactor;
  base::in_stretches(element, [&hash](std::string_view piece) {
    for (; piece.size() >= sizeof(uint64_t); piece.remove_prefix(sizeof(uint64_t))) {
      uint64_t word = load_little_endian<uint64_t>(piece.data()) * kFactor;
      word = (word ^ word >> kShift) * kFactor;
      hash = (hash ^ word) * kFactor;
    }
    if (piece.empty()) return;
    uint64_t rest = 0;
    for (size_t i = piece.size(); i > 0; --i) rest = rest << 8 | static_cast<uint8_t>(piece[i - 1]);
    hash = (hash ^ rest) * kFactor;
  });
  hash = (hash ^ hash >> kShift) * kFactor;
  return hash ^ hash >> kShift;
}

}  // namespace kvorum::storage
