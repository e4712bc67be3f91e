#include "base/progress.h"

#include <gtest/gtest.h>

namespace kvorum::base {
namespace {

TEST(ProgressTest, TheLineSaysHowFarHowFastAndHowLong) {
  EXPECT_EQ(progress_line("verify", 0, 100, Unit::kBytes, 0),
            "[------------------------------]   0 %  verify");
  EXPECT_EQ(progress_line("verify", 50'000'000, 100'000'000, Unit::kBytes, 2),
            "[###############---------------]  50 %  25.0 MB/s  2 s left  verify");
  EXPECT_EQ(progress_line("restore: writing", 30, 40, Unit::kKeys, 0.5),
            "[######################--------]  75 %  60 keys/s  0 s left  restore: writing");
  // A file that grows while it is read.
  EXPECT_EQ(progress_line("verify", 30'000'000, 20'000'000, Unit::kBytes, 3),
            "[##############################] 100 %  10.0 MB/s  0 s left  verify");
}

}  // namespace
}  // namespace kvorum::base
