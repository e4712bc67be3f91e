#include "server/cluster/leadership/outage_watch.h"

#include <gtest/gtest.h>

namespace kvorum::server {
namespace {

// Looked at every 10 ms.
class OutageWatchTest : public ::testing::Test {
 protected:
  static constexpr int64_t kMs = 1000;
  static constexpr int64_t kElectionTimeoutUs = 300 * kMs;

  OutageWatchTest() { watch_.start(now_us_); }

  void led_for_ms(int64_t ms) {
    look_for_ms(ms, [this] {
      return OutageWatch::Observation{now_us_, kElectionTimeoutUs, true, now_us_, true};
    });
  }
  void leaderless_for_ms(int64_t ms, bool majority_heard = false) {
    look_for_ms(ms, [this, majority_heard] {
      return OutageWatch::Observation{now_us_, kElectionTimeoutUs, false, 0, majority_heard};
    });
  }
  template <class Observe>
  void look_for_ms(int64_t ms, const Observe& observe) {
    for (int64_t passed_ms = 0; passed_ms < ms; passed_ms += 10) {
      now_us_ += 10 * kMs;
      watch_.look(observe());
    }
  }

  OutageWatch watch_;
  int64_t now_us_ = 1'000'000'000;
};

TEST_F(OutageWatchTest, AnOutageBeginsOnlyWhenAFailoverWouldBeOver) {
  led_for_ms(1000);
  leaderless_for_ms(800);
  EXPECT_FALSE(watch_.outage());
  leaderless_for_ms(100);
  EXPECT_TRUE(watch_.outage());
  leaderless_for_ms(60'000);
  EXPECT_TRUE(watch_.outage());
  led_for_ms(10);
  EXPECT_FALSE(watch_.outage());
}

TEST_F(OutageWatchTest, AnUndecidedElectionGetsTimeForASecondOne) {
  led_for_ms(1000);
  leaderless_for_ms(1700, /*majority_heard=*/true);
  EXPECT_FALSE(watch_.outage());
  leaderless_for_ms(100, /*majority_heard=*/true);
  EXPECT_TRUE(watch_.outage());
}

TEST_F(OutageWatchTest, ANodeThatHasJustStartedIsGivenTimeToFindTheOthers) {
  leaderless_for_ms(4900);
  EXPECT_FALSE(watch_.outage());
  leaderless_for_ms(100);
  EXPECT_TRUE(watch_.outage());
}

TEST_F(OutageWatchTest, TimeThatTheLoopSleptDoesNotCountAsSilence) {
  led_for_ms(1000);
  now_us_ += 10'000 * kMs;
  watch_.overslept(10'000 * kMs);
  leaderless_for_ms(800);
  EXPECT_FALSE(watch_.outage());
  leaderless_for_ms(100);
  EXPECT_TRUE(watch_.outage());
}

}  // namespace
}  // namespace kvorum::server
