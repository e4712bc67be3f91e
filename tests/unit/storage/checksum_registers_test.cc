// A checksum leaves the vector registers in a state that does not slow the code after it.
#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <string>

#include "storage/disk/crc32c.h"
#include "storage/rdb/crc64.h"

namespace kvorum::storage {
namespace {

#ifdef __x86_64__
bool upper_halves_are_clear() {
  std::array<uint64_t, 32> halves{};
  if (__builtin_cpu_supports("avx")) {
    asm volatile(
        ".irp n,0,1,2,3,4,5,6,7,8,9,10,11,12,13,14,15\n"
        "vextractf128 $1, %%ymm\\n, 16*\\n(%0)\n"
        ".endr"
        :
        : "r"(halves.data())
        : "memory");
  }
  return halves == decltype(halves){};
}

// ISA-L only fills them on a processor with AVX-512.
TEST(ChecksumRegistersTest, TheUpperHalvesAreClearAfterALongChecksum) {
  const std::string bytes(4096, 'x');
  static_cast<void>(crc32c(bytes));
  EXPECT_TRUE(upper_halves_are_clear());
  static_cast<void>(crc64(bytes));
  EXPECT_TRUE(upper_halves_are_clear());
}
#endif

}  // namespace
}  // namespace kvorum::storage
