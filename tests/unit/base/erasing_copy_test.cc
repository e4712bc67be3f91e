#include "base/erasing_copy.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>

namespace kvorum::base {
namespace {

TEST(ErasingCopyTest, ALongSourceLosesItsPagesAndItsNeighboursKeepTheirs) {
  constexpr size_t kEdgeBytes = 100;
  std::string buffer(kLeastErasedBytes + 12'345, '\0');
  for (size_t i = 0; i < buffer.size(); ++i) buffer[i] = static_cast<char>(1 + i % 251);
  const std::string before = buffer;
  const size_t size = buffer.size() - 2 * kEdgeBytes;
  std::string out = "head";
  append_and_erase(out, std::string_view(buffer).substr(kEdgeBytes, size));
  EXPECT_TRUE(out == "head" + before.substr(kEdgeBytes, size));
  EXPECT_EQ(buffer[buffer.size() / 2], '\0');
  EXPECT_EQ(buffer.substr(0, kEdgeBytes), before.substr(0, kEdgeBytes));
  EXPECT_EQ(buffer.substr(kEdgeBytes + size), before.substr(kEdgeBytes + size));
}

TEST(ErasingCopyTest, AShortSourceStays) {
  const std::string source(kLeastErasedBytes - 1, 's');
  EXPECT_TRUE(copy_and_erase(source) == std::string(kLeastErasedBytes - 1, 's'));
  EXPECT_EQ(source.find('\0'), std::string::npos);
}

}  // namespace
}  // namespace kvorum::base
