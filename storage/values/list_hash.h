// The hash of a list: the sum of h(i) · B^i modulo 2^61 - 1 over its elements, where h(i) is the
// hash of the i-th. It covers their order, and changes at either end cost the same however long the
// list is. Pure functions, any thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace kvorum::storage::list_hash {

__extension__ using Wide = unsigned __int128;

inline constexpr uint64_t kPrime = (uint64_t{1} << 61) - 1;
inline constexpr uint64_t kBase = 0x16a09e667f3bcc90;  // B: any number below the prime would do

[[nodiscard]] constexpr uint64_t reduce(uint64_t value) {
  value = (value & kPrime) + (value >> 61);
  return value >= kPrime ? value - kPrime : value;
}
[[nodiscard]] constexpr uint64_t add(uint64_t a, uint64_t b) { return reduce(a + b); }
[[nodiscard]] constexpr uint64_t subtract(uint64_t a, uint64_t b) { return reduce(a + kPrime - b); }
[[nodiscard]] constexpr uint64_t multiply(uint64_t a, uint64_t b) {
  const Wide product = Wide{a} * b;
  return add(static_cast<uint64_t>(product & kPrime), static_cast<uint64_t>(product >> 61));
}
[[nodiscard]] constexpr uint64_t power(uint64_t base, uint64_t exponent) {
  uint64_t result = 1;
  for (; exponent != 0; exponent >>= 1, base = multiply(base, base)) {
    if ((exponent & 1) != 0) result = multiply(result, base);
  }
  return result;
}
inline constexpr uint64_t kInverse = power(kBase, kPrime - 2);
static_assert(multiply(kBase, kInverse) == 1);

// kPowers[i][digit] is B to the power of digit · 256^i.
inline constexpr auto kPowers = [] {
  std::array<std::array<uint64_t, 256>, sizeof(uint64_t)> powers{};
  uint64_t unit = kBase;
  for (auto& digits : powers) {
    uint64_t next = 1;
    for (uint64_t& each : digits) each = std::exchange(next, multiply(next, unit));
    unit = next;
  }
  return powers;
}();

// `sum` with all its elements `places` further back; to the front if that is negative.
[[nodiscard]] constexpr uint64_t shift(uint64_t sum, int64_t places) {
  if (sum == 0) return 0;
  if (places == -1) return multiply(sum, kInverse);
  if (places < 0) return multiply(sum, power(kInverse, static_cast<uint64_t>(-places)));
  for (size_t i = 0; places != 0; ++i, places >>= 8) {
    sum = multiply(sum, kPowers[i][static_cast<uint8_t>(places)]);
  }
  return sum;
}
static_assert(shift(1, 0x123456789a) == power(kBase, 0x123456789a));

// The hash of a list, from the hashes of its elements in their order.
class Sum {
 public:
  void add(uint64_t element_hash) {
    const Wide product = Wide{element_hash} * kPowers[0][count_ % kBlock];
    block_ += (product & kPrime) + (product >> 61);
    if (++count_ % kBlock != 0) return;
    before_ = with_block(count_ - kBlock);
    block_ = 0;
  }
  [[nodiscard]] uint64_t count() const { return count_; }
  [[nodiscard]] uint64_t hash() const { return with_block(count_ - count_ % kBlock); }

 private:
  // Elements are added up in blocks, which are reduced and moved to their place only once.
  static constexpr uint64_t kBlock = kPowers[0].size();

  [[nodiscard]] uint64_t with_block(uint64_t first) const {
    const uint64_t block =
        list_hash::add(static_cast<uint64_t>(block_ & kPrime), static_cast<uint64_t>(block_ >> 61));
    return first == 0 ? block : list_hash::add(before_, shift(block, static_cast<int64_t>(first)));
  }

  Wide block_ = 0;
  uint64_t before_ = 0;  // the hash of the whole blocks
  uint64_t count_ = 0;
};

}  // namespace kvorum::storage::list_hash
