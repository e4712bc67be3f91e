#include "base/buffers.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace kvorum::base {
namespace {

TEST(BuffersTest, ClearAndFreeKeepsNoMemory) {
  std::string text(1000, 'x');
  std::vector<int> numbers(1000);
  clear_and_free(text);
  clear_and_free(numbers);
  EXPECT_EQ(text.capacity(), std::string().capacity());
  EXPECT_EQ(numbers.capacity(), 0u);
}

TEST(BuffersTest, ClearAndFreeReachesTheStringsOfAStruct) {
  struct Holder {
    std::string text;
  };
  Holder holder{std::string(1000, 'x')};
  clear_and_free(holder);
  EXPECT_EQ(holder.text.capacity(), std::string().capacity());
}

TEST(BuffersTest, ClearForReuseKeepsMemoryUpToTheLimit) {
  std::string text(1000, 'x');
  const size_t capacity = text.capacity();
  clear_for_reuse(text, capacity);
  EXPECT_EQ(text, "");
  EXPECT_EQ(text.capacity(), capacity);
  clear_for_reuse(text, capacity - 1);
  EXPECT_EQ(text.capacity(), std::string().capacity());
}

}  // namespace
}  // namespace kvorum::base
