#include "base/text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <cstdint>

namespace kvorum::base {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

TEST(SplitTest, LeavesEmptyPartsOut) {
  EXPECT_THAT(split("a b,, c ", " ,"), ElementsAre("a", "b", "c"));
  EXPECT_THAT(split("alone", ";"), ElementsAre("alone"));
  EXPECT_THAT(split(";;", ";"), IsEmpty());
  EXPECT_THAT(split("", ";"), IsEmpty());
}

TEST(ConcatTest, KeepsEveryByteOfAText) {
  const std::string with_zero("a\0b", 3);
  EXPECT_EQ(concat("<", with_zero, std::string_view(), std::string_view(">!", 1)),
            "<" + with_zero + ">");
  EXPECT_EQ(concat(), "");
}

TEST(ConcatTest, WritesIntegersOfEverySizeAndSign) {
  EXPECT_EQ(concat(0, " ", int8_t{-1}, " ", uint8_t{255}, " ", INT64_MIN, " ", UINT64_MAX),
            "0 -1 255 -9223372036854775808 18446744073709551615");
}

TEST(ParseHexTest, TakesOnlyAWholeLowerCaseNumberThatFits) {
  EXPECT_EQ(parse_hex<uint64_t>("00000000deadbeef"), 0xdeadbeefU);
  for (const char* text : {"", "Ab", "0x1", "-1", "+1", " 1", "1 ", "1g", "100"}) {
    EXPECT_FALSE(parse_hex<uint8_t>(text).has_value()) << text;
  }
}

TEST(ParseHexTest, TakesTwoDigitsForEachByteOfAnArray) {
  using Bytes = std::array<uint8_t, 2>;
  EXPECT_THAT(parse_hex<Bytes>("ab01").value_or(Bytes{}), ElementsAre(0xab, 1));
  for (const char* text : {"", "ab1", "ab012", "AB01", "ab-1", "ab1 "}) {
    EXPECT_FALSE(parse_hex<Bytes>(text).has_value()) << text;
  }
}

}  // namespace
}  // namespace kvorum::base
