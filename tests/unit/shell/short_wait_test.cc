#include "server/shell/loop/short_wait.h"

#include <gtest/gtest.h>

#include <vector>

namespace kvorum::server {
namespace {

class ShortWaitTest : public ::testing::Test {
 protected:
  static constexpr int kRequests = 100'000;

  // Events come after these pauses, in turn.
  void run(const std::vector<int64_t>& pauses_us) {
    caught_ = spent_us_ = 0;
    for (size_t i = 0; i < kRequests; ++i) {
      const int64_t event_us = spent_us_ + pauses_us[i % pauses_us.size()];
      wait_.wait([&] { return ++spent_us_ >= event_us; }, [&] { return spent_us_; });
      caught_ += spent_us_ >= event_us ? 1 : 0;
    }
  }

  ShortWait wait_;
  int64_t caught_ = 0, spent_us_ = 0;
};

TEST_F(ShortWaitTest, ANearClientIsAwaitedEvenIfItIsLateNowAndThen) {
  std::vector<int64_t> pauses_us(100, 20);
  pauses_us.back() = 5000;
  run(pauses_us);
  EXPECT_GT(caught_, kRequests * 97 / 100);
}

TEST_F(ShortWaitTest, ADistantClientCostsNextToNothingAndANearOneIsNoticedAgain) {
  run({200});
  EXPECT_LT(spent_us_, kRequests / 10);
  run({20});
  EXPECT_GE(caught_, kRequests - ShortWait::kMostSkipped);
}

TEST_F(ShortWaitTest, AClientThatIsLateEveryOtherTimeIsNotAwaited) {
  run({20, 200});
  EXPECT_LT(spent_us_, kRequests / 10);
}

}  // namespace
}  // namespace kvorum::server
