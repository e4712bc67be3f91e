#include "server/commands/bitmap/bits.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "base/long_work.h"
#include "base/wide_vectors.h"

namespace kvorum::server {

namespace {

constexpr uint64_t kWordBits = 64;
__extension__ using Wide = unsigned __int128;

// The bits from `bit` on, up to 64 of them, the first one highest. Zeros behind the string's end.
uint64_t word_at(std::string_view bytes, uint64_t bit) {
  uint64_t word = 0;
  const uint64_t first = bit / 8;
  if (first >= bytes.size()) return 0;
  std::memcpy(&word, &bytes[first], std::min<size_t>(sizeof(word), bytes.size() - first));
  if constexpr (std::endian::native == std::endian::little) word = std::byteswap(word);
  const uint64_t shift = bit % 8;
  if (shift == 0) return word;
  const size_t next = first + sizeof(word);
  const auto behind = next < bytes.size() ? static_cast<uint8_t>(bytes[next]) : uint8_t{0};
  return word << shift | behind >> (8 - shift);
}

// Ones for the first `count` bits of a word.
uint64_t first_bits(uint64_t count) {
  return count == 0 ? 0 : ~uint64_t{0} << (kWordBits - std::min(count, kWordBits));
}

// Counts bits as Harley and Seal do: each of a vector's 256 places has a binary counter, and only
// what overflows it is counted word by word.
class BitTally {
 public:
  static constexpr size_t kDigits = 4, kVectorBytes = 32, kBlockBytes = kVectorBytes << kDigits;

  void add_block(const char* bytes) {
    Vector carry;
    add<kDigits>(bytes, carry);
    overflows_ += ones_in(carry);
  }

  uint64_t total() const {
    uint64_t sum = overflows_ << kDigits;
    for (size_t digit = 0; digit < kDigits; ++digit) sum += ones_in(digits_[digit]) << digit;
    return sum;
  }

 private:
  using Vector [[gnu::vector_size(kVectorBytes)]] = uint64_t;

  static uint64_t ones_in(const Vector& vector) {
    int ones = 0;
    for (size_t i = 0; i < kVectorBytes / sizeof(uint64_t); ++i) ones += std::popcount(vector[i]);
    return static_cast<uint64_t>(ones);
  }

  // Adds 2^kLevel vectors to the lowest kLevel digits.
  template <size_t kLevel>
  void add(const char* bytes, Vector& carry) {
    if constexpr (kLevel == 0) {
      std::memcpy(&carry, bytes, kVectorBytes);
    } else {
      Vector first, second;
      add<kLevel - 1>(bytes, first);
      add<kLevel - 1>(bytes + (kVectorBytes << (kLevel - 1)), second);
      Vector& digit = digits_[kLevel - 1];
      carry = (first & second) | (digit & (first ^ second));
      digit ^= first ^ second;
    }
  }

  Vector digits_[kDigits] = {};
  uint64_t overflows_ = 0;
};

// REQUIRES: whole words.
uint64_t count_words(std::string_view bytes) {
  BitTally tally;
  for (; bytes.size() >= BitTally::kBlockBytes; bytes.remove_prefix(BitTally::kBlockBytes)) {
    tally.add_block(bytes.data());
  }
  uint64_t count = tally.total();
  for (; !bytes.empty(); bytes.remove_prefix(sizeof(uint64_t))) {
    uint64_t word = 0;
    std::memcpy(&word, bytes.data(), sizeof(word));
    count += static_cast<uint64_t>(std::popcount(word));
  }
  return count;
}

}  // namespace

uint64_t count_bits(std::string_view bytes, BitRange range) {
  uint64_t count = 0;
  // Up to the next whole byte, then in words, then what is left.
  const uint64_t head = std::min((8 - range.begin % 8) % 8, range.end - range.begin);
  count += static_cast<uint64_t>(std::popcount(word_at(bytes, range.begin) & first_bits(head)));
  range.begin += head;
  const uint64_t whole = (range.end - range.begin) / kWordBits * sizeof(uint64_t);
  base::in_stretches(bytes.substr(range.begin / 8, whole), [&count](std::string_view piece) {
    count += base::with_wide_vectors([piece] { return count_words(piece); });
  });
  range.begin += whole * 8;
  const uint64_t tail = first_bits(range.end - range.begin);
  return count + static_cast<uint64_t>(std::popcount(word_at(bytes, range.begin) & tail));
}

std::optional<uint64_t> find_bit(std::string_view bytes, BitRange range, bool set) {
  const uint64_t unwanted = set ? 0 : ~uint64_t{0};
  base::LongLoop loop;
  for (uint64_t at = range.begin; at < range.end; at += kWordBits, loop.step()) {
    const uint64_t found = word_at(bytes, at) ^ unwanted;
    if (found == 0) continue;
    const uint64_t bit = at + static_cast<uint64_t>(std::countl_zero(found));
    return bit < range.end ? std::optional(bit) : std::nullopt;
  }
  return std::nullopt;
}

uint64_t BitField::cut(uint64_t value) const {
  const int unused = static_cast<int>(kWordBits) - bits;
  value <<= unused;
  return is_signed ? static_cast<uint64_t>(static_cast<int64_t>(value) >> unused) : value >> unused;
}

uint64_t BitField::read(std::string_view bytes) const {
  return cut(word_at(bytes, offset) >> (kWordBits - static_cast<uint64_t>(bits)));
}

std::string BitField::written(std::string_view bytes, uint64_t value) const {
  const uint64_t first = offset / 8;
  std::string touched(last_byte() - first + 1, '\0');
  if (first < bytes.size()) bytes.copy(touched.data(), touched.size(), first);
  Wide whole = 0;
  for (const char byte : touched) whole = whole << 8 | static_cast<uint8_t>(byte);
  const auto behind = static_cast<int>(touched.size() * 8 - offset % 8) - bits;
  const Wide mask = Wide{~uint64_t{0} >> (kWordBits - static_cast<uint64_t>(bits))} << behind;
  whole = (whole & ~mask) | (Wide{value} << behind & mask);
  for (size_t i = touched.size(); i > 0; --i, whole >>= 8) {
    touched[i - 1] = static_cast<char>(static_cast<uint8_t>(whole));
  }
  return touched;
}

}  // namespace kvorum::server
