#include "storage/disk/crc32c.h"

#include <isa-l/crc.h>

#include <array>

#include "base/long_work.h"
#include "base/wide_vectors.h"

namespace kvorum::storage {

namespace {

// A CRC is a polynomial over GF(2), modulo CRC-32C's own. The highest bit stands for x^0.
constexpr uint32_t multiply_polynomials(uint32_t a, uint32_t b) {
  constexpr uint32_t kCastagnoli = 0x82f63b78;
  uint32_t product = 0;
  for (; a != 0; a <<= 1) {
    product ^= (a >> 31) * b;
    b = (b >> 1) ^ (b & 1) * kCastagnoli;
  }
  return product;
}

// Each byte multiplies the CRC before it by x^8. Entry i is the factor of 2^i bytes.
constexpr auto kByteFactors = [] {
  std::array<uint32_t, 64> factors = {uint32_t{1} << (31 - 8)};
  for (size_t i = 1; i < factors.size(); ++i) {
    factors[i] = multiply_polynomials(factors[i - 1], factors[i - 1]);
  }
  return factors;
}();

}  // namespace

[[gnu::flatten]] uint32_t crc32c(std::string_view bytes, uint32_t before) {
  uint32_t crc = ~before;
  base::in_stretches(bytes, [&crc](std::string_view piece) {
    // ISA-L forgot the const; it only reads.
    auto* data = reinterpret_cast<unsigned char*>(const_cast<char*>(piece.data()));
    crc = crc32_iscsi(data, static_cast<int>(piece.size()), crc);
  });
  base::end_wide_vectors();
  return ~crc;
}

// Debian 12's ISA-L and Abseil cannot combine CRCs, and zlib only those of another polynomial.
uint32_t crc32c_difference(uint32_t a, uint32_t b, uint64_t size) {
  uint32_t difference = a ^ b;
  for (size_t i = 0; size != 0; ++i, size >>= 1) {
    if (size & 1) difference = multiply_polynomials(kByteFactors[i], difference);
  }
  return difference;
}

}  // namespace kvorum::storage
