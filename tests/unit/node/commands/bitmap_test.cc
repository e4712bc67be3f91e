// Bitmaps: what recorded replies cannot show. Those are in golden/bitmap.txt.
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "server/commands/bitmap/bits.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using BitmapCommands = NodeFixture;

bool bit_at(const std::string& bytes, uint64_t bit) {
  return (static_cast<uint8_t>(bytes[bit / 8]) >> (7 - bit % 8) & 1) != 0;
}

// Some long runs of equal bits, and some that change.
std::string sample_bytes() {
  std::string bytes = "\x01";
  for (int i = 0; i < 9; ++i) bytes += static_cast<char>(i * 29);
  return bytes + std::string(17, '\0') + std::string(18, '\xff') + "\x7f\x80";
}

TEST(Bits, CountAndFindInEveryRange) {
  const std::string bytes = sample_bytes();
  for (uint64_t begin = 0; begin <= bytes.size() * 8; ++begin) {
    uint64_t set = 0;
    std::optional<uint64_t> first_set, first_clear;
    for (uint64_t end = begin; end <= bytes.size() * 8; ++end) {
      ASSERT_EQ(count_bits(bytes, {begin, end}), set) << begin << " to " << end;
      ASSERT_EQ(find_bit(bytes, {begin, end}, true), first_set) << begin << " to " << end;
      ASSERT_EQ(find_bit(bytes, {begin, end}, false), first_clear) << begin << " to " << end;
      if (end == bytes.size() * 8) break;
      auto& first = bit_at(bytes, end) ? first_set : first_clear;
      if (!first) first = end;
      set += bit_at(bytes, end) ? 1 : 0;
    }
  }
}

TEST(Bits, CountsLongRanges) {
  std::string bytes(1500, '\xff');
  for (int i = 0; i < 3000; ++i) bytes += static_cast<char>(i * i / 7);
  uint64_t set = 0;
  for (uint64_t end = 3; end < bytes.size() * 8; ++end) {
    ASSERT_EQ(count_bits(bytes, {3, end}), set) << end;
    set += bit_at(bytes, end) ? 1 : 0;
  }
}

TEST(Bits, AFieldReadsBackAndLeavesTheOthersAlone) {
  for (int bits = 1; bits <= 64; ++bits) {
    for (uint64_t offset = 0; offset < 16; ++offset) {
      const BitField field{.offset = offset, .bits = bits, .is_signed = true};
      std::string bytes = sample_bytes();
      const std::string before = bytes;
      const uint64_t value = field.cut(0x9e3779b97f4a7c15);
      const std::string touched = field.written(bytes, value);
      bytes.replace(offset / 8, touched.size(), touched);
      ASSERT_EQ(field.read(bytes), value) << bits << " at " << offset;
      for (uint64_t bit = 0; bit < bytes.size() * 8; ++bit) {
        if (bit >= offset && bit < offset + static_cast<uint64_t>(bits)) continue;
        ASSERT_EQ(bit_at(bytes, bit), bit_at(before, bit)) << bit << " of " << bits;
      }
    }
  }
}

TEST_F(BitmapCommands, SmallChangeToLargeBitmapMakesSmallRecord) {
  run({"SETBIT", "all", "8000000", "1"});
  run({"SETBIT", "day", "4000000", "1"});
  execute(*client, {"SETBIT", "all", "1000", "1"});
  execute(*client, {"BITFIELD", "all", "SET", "u8", "2000000", "7"});
  execute(*client, {"BITOP", "OR", "all", "all", "day"});
  EXPECT_LT(node->log().uncommitted_bytes(), 8192u);
  settle();
  EXPECT_EQ(take(*client), ":0\r\n*1\r\n:0\r\n:1000001\r\n");
  restart();
  EXPECT_EQ(run({"BITCOUNT", "all"}), ":6\r\n");
}

TEST_F(BitmapCommands, ACommandThatChangesNothingMakesNoRecord) {
  run({"SETBIT", "key", "7", "1"});
  const auto before = node->log().last();
  run({"SETBIT", "key", "7", "1"});
  run({"BITFIELD", "key", "GET", "u8", "0", "SET", "u8", "0", "1"});
  run({"BITOP", "AND", "missing", "missing"});
  run({"BITCOUNT", "key"});
  EXPECT_EQ(node->log().last(), before);
}

}  // namespace
}  // namespace kvorum::server
