#include "server/regions/merge/unmerged_keys.h"

#include <gtest/gtest.h>

#include <string>

namespace kvorum::server {
namespace {

TEST(UnmergedKeysTest, PastItsLimitItNamesAllKeysAndFreesItsMemory) {
  constexpr size_t kMostBytes = 1200;
  UnmergedKeys keys;
  keys.add(0, "first", kMostBytes);
  EXPECT_TRUE(keys.contains(0, "first"));
  EXPECT_FALSE(keys.contains(1, "first"));
  EXPECT_FALSE(keys.contains(0, "other"));
  for (size_t i = 0; i < kMostBytes; ++i) {
    keys.add(0, std::to_string(i), kMostBytes);
    ASSERT_LE(keys.memory_bytes(), kMostBytes);
    ASSERT_TRUE(keys.contains(0, "first"));
  }
  EXPECT_TRUE(keys.contains(1, "other"));
  EXPECT_EQ(keys.memory_bytes(), 0U);
  keys.clear();
  EXPECT_FALSE(keys.contains(0, "first"));
}

}  // namespace
}  // namespace kvorum::server
