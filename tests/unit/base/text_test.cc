#include "base/text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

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

}  // namespace
}  // namespace kvorum::base
