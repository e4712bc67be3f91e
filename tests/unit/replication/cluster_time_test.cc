// One wrong clock must not move the cluster's time of day, as long as most of the voters' clocks
// are right.
#include "replication/cluster_time.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <initializer_list>
#include <string>

namespace kvorum::replication {
namespace {

using storage::NodeId;

constexpr int64_t kSecond = 1'000'000;
constexpr int64_t kHour = 3600 * kSecond;
constexpr int64_t kDay = 24 * kHour;
constexpr int64_t kYear = 365 * kDay;
constexpr int64_t kNoon = 1'700'000'000 * kSecond;  // the true time when the monotonic clock is 0
constexpr int64_t kFresh = 300'000;

Membership voters(uint16_t count) {
  Membership membership;
  for (uint16_t id = 1; id <= count; ++id) {
    membership.members.push_back({NodeId{id}, "n" + std::to_string(id), {}, true});
  }
  return membership;
}

// Node 1 and the answers of the others, which take a millisecond. Each clock is given by its
// difference from the true time.
class ClusterTimeTest : public testing::Test {
 protected:
  struct Heard {
    uint16_t id;
    int64_t wrong_us;
  };

  void pass(int64_t us, int64_t own_wrong_us = 0) {
    now_us_ += us;
    time_.read_clocks(now_us_, kNoon + now_us_ + own_wrong_us);
  }
  void hear(std::initializer_list<Heard> clocks) {
    for (const Heard& each : clocks) {
      time_.hear(NodeId{each.id}, now_us_ - 1000, kNoon + now_us_ - 500 + each.wrong_us);
    }
  }
  void correct(uint16_t count, NodeId self = NodeId{1}) {
    time_.correct(voters(count), self, kFresh);
  }
  // How far the cluster's time is from the true time, in milliseconds.
  int64_t wrong_ms() const { return (time_.now_us() - kNoon - now_us_) / 1000; }

  int64_t now_us_ = kSecond;
  ClusterTime time_;
};

TEST_F(ClusterTimeTest, ANodeAloneHasItsOwnClockForwardAndBack) {
  for (const int64_t wrong_us : {int64_t{0}, kHour, -kDay, 50 * kYear, -50 * kYear, int64_t{0}}) {
    pass(kSecond, wrong_us);
    correct(1);
    EXPECT_TRUE(time_.known());
    EXPECT_EQ(wrong_ms(), wrong_us / 1000);
    EXPECT_EQ(time_.wall_ahead_us(), 0);
  }
}

TEST_F(ClusterTimeTest, OneWrongClockOfThreeMovesNothing) {
  for (const int64_t wrong_us : {kHour, -kHour, kDay, -kDay, 70 * kYear, -70 * kYear}) {
    pass(kSecond, wrong_us);  // the leader's own
    hear({{2, 0}, {3, 0}});
    correct(3);
    EXPECT_EQ(wrong_ms(), 0);
    pass(kSecond);
    hear({{2, 0}, {3, wrong_us}});
    correct(3);
    EXPECT_EQ(wrong_ms(), 0);
  }
}

TEST_F(ClusterTimeTest, OneWrongClockOfThreeMovesNothingWhileTheThirdNodeIsAway) {
  for (const int64_t wrong_us : {kHour, -kHour, 70 * kYear, -70 * kYear}) {
    pass(kSecond);
    hear({{2, 0}, {3, 0}});
    correct(3);
    for (int i = 0; i < 100; ++i) {
      pass(kSecond, wrong_us);
      hear({{2, 0}});
      correct(3);
      EXPECT_EQ(wrong_ms(), 0);
    }
    for (int i = 0; i < 100; ++i) {
      pass(kSecond);
      hear({{2, wrong_us}});
      correct(3);
      EXPECT_EQ(wrong_ms(), 0);
    }
  }
}

TEST_F(ClusterTimeTest, TwoWrongClocksOfFiveMoveNothingThoughTwoOfTheOthersAreAway) {
  for (const int64_t wrong_us : {kHour, -kHour}) {
    pass(kSecond);
    hear({{2, 0}, {3, 0}, {4, 0}, {5, 0}});
    correct(5);
    pass(kSecond, wrong_us);
    hear({{2, wrong_us}, {3, 0}, {4, 0}, {5, 0}});
    correct(5);
    EXPECT_EQ(wrong_ms(), 0);
    pass(kSecond, wrong_us);
    hear({{2, wrong_us}, {3, 0}});
    correct(5);
    EXPECT_EQ(wrong_ms(), 0);
  }
}

TEST_F(ClusterTimeTest, FollowsAMajorityForwardAndBack) {
  for (const int64_t wrong_us : {int64_t{0}, kHour, -kHour}) {
    pass(kSecond);
    hear({{2, wrong_us}, {3, wrong_us}});
    correct(3);
    EXPECT_LE(std::abs(wrong_ms() - wrong_us / 1000), 1) << "as exactly as messages tell";
  }
}

TEST_F(ClusterTimeTest, OfTwoClocksTheEarlierOneCountsAfterARestartOfAll) {
  for (const int64_t wrong_us : {kHour, 70 * kYear}) {
    time_ = ClusterTime();
    pass(kSecond, wrong_us);
    hear({{2, 0}});
    correct(2);
    EXPECT_EQ(wrong_ms(), 0);
    // Then the other clock goes wrong, forward or back: the cluster's time goes on evenly.
    for (const int64_t other_us : {kDay, -kDay}) {
      pass(kSecond);
      hear({{2, other_us}});
      correct(2);
      EXPECT_EQ(wrong_ms(), 0);
    }
  }
}

// All nodes have been down, two are back, and one machine's clock has lost the time.
TEST_F(ClusterTimeTest, AClockThatIsBehindTheLogDoesNotCountAfterARestart) {
  time_ = ClusterTime(kNoon - kHour);
  time_.lead(now_us_ + kFresh);
  for (int i = 0; i < 2; ++i) {
    pass(kFresh, -50 * kYear);
    hear({{2, 0}});
    correct(3);
    EXPECT_EQ(wrong_ms(), 0);
  }
  EXPECT_TRUE(time_.known());
}

TEST_F(ClusterTimeTest, WaitsForTheThirdClockWhereTwoContradictEachOther) {
  for (const bool comes : {true, false}) {
    time_ = ClusterTime(kNoon - kDay);
    time_.lead(now_us_ + kFresh);
    pass(1000, -kHour);
    hear({{2, 0}});
    correct(3);
    EXPECT_FALSE(time_.known());
    if (comes) hear({{3, 0}});
    pass(comes ? 1000 : kFresh, -kHour);
    hear({{2, 0}});
    correct(3);
    EXPECT_TRUE(time_.known());
    EXPECT_EQ(wrong_ms(), comes ? 0 : -3'600'000) << "the earlier one";
  }
}

TEST_F(ClusterTimeTest, ClocksThatAgreeAreBelievedAtOnce) {
  time_.lead(now_us_ + kFresh);
  pass(1000);
  hear({{2, 200'000}});
  correct(3);
  EXPECT_TRUE(time_.known());
  EXPECT_GE(wrong_ms(), 0);
  EXPECT_LE(wrong_ms(), 200);
}

TEST_F(ClusterTimeTest, AFollowerGoesOnWithWhatTheLeaderSaidWhateverItsOwnClockDoes) {
  pass(kSecond, kHour);
  EXPECT_FALSE(time_.known());
  EXPECT_EQ(wrong_ms(), 3'600'000) << "it has nothing else";
  time_.follow(kNoon + now_us_);
  EXPECT_TRUE(time_.known());
  for (const int64_t wrong_us : {kHour, -kDay, 70 * kYear}) {
    pass(kSecond, wrong_us);
    EXPECT_EQ(wrong_ms(), 0);
    EXPECT_EQ(time_.wall_ahead_us(), wrong_us);
  }
  // The follower becomes leader and hears only one other clock.
  time_.lead(now_us_ + kFresh);
  hear({{2, 0}});
  correct(3);
  EXPECT_EQ(wrong_ms(), 0);
}

TEST_F(ClusterTimeTest, HeartbeatsThatHaveWaitedDoNotSetAFollowerBack) {
  pass(kSecond);
  time_.follow(kNoon + now_us_);
  for (const int64_t stopped_us : {12 * kSecond, 3 * kSecond}) {
    const int64_t sent_us = now_us_;
    pass(stopped_us);
    for (int beat = 0; beat < 20; ++beat) {
      time_.follow(kNoon + sent_us + beat * kSecond / 10);
      EXPECT_EQ(wrong_ms(), 0);
    }
  }
}

TEST_F(ClusterTimeTest, ALateHeartbeatIsForgottenWhenThisNodeLeads) {
  pass(kSecond);
  time_.follow(kNoon + now_us_);
  for (int round = 0; round < 2; ++round) {
    pass(kHour);
    time_.follow(kNoon + now_us_ - 5 * kSecond);
    EXPECT_EQ(wrong_ms(), 0);
    time_.lead(now_us_ + kSecond);
    hear({{2, 0}, {3, 0}});
    correct(3);
  }
}

TEST_F(ClusterTimeTest, AFollowerGoesBackAtOnceIfItsOwnClockDoes) {
  pass(kSecond);
  time_.follow(kNoon + now_us_);
  pass(kSecond, -kHour);
  time_.follow(kNoon + now_us_ - kHour);
  EXPECT_EQ(wrong_ms(), -3'600'000);
}

TEST_F(ClusterTimeTest, AFollowerGoesBackWhenTheLeaderHasSaidSoForHalfASecond) {
  pass(kSecond);
  time_.follow(kNoon + now_us_);
  for (int beat = 0; beat <= 5; ++beat) {
    EXPECT_EQ(wrong_ms(), 0);
    pass(kSecond / 10);
    time_.follow(kNoon + now_us_ - kHour);
  }
  EXPECT_EQ(wrong_ms(), -3'600'000);
}

TEST_F(ClusterTimeTest, GoesOnEvenlyThoughMessagesTakeTheirTime) {
  pass(kSecond);
  hear({{2, 0}, {3, 0}});
  correct(3);
  for (const int64_t delay_us : {1000, 200'000, 50, 90'000, 10}) {
    pass(kSecond);
    // Once the whole delay was on the way there, once on the way back.
    time_.hear(NodeId{2}, now_us_ - delay_us, kNoon + now_us_);
    time_.hear(NodeId{3}, now_us_ - delay_us, kNoon + now_us_ - delay_us);
    correct(3);
    EXPECT_EQ(time_.now_us(), kNoon + now_us_);
    EXPECT_EQ(time_.wall_ahead_us(NodeId{2}), 0);
    EXPECT_EQ(time_.wall_ahead_us(NodeId{3}), 0);
  }
}

TEST_F(ClusterTimeTest, TellsWhoseClockIsWrong) {
  pass(kSecond);
  hear({{2, kHour}, {3, -kHour}});
  correct(3);
  EXPECT_NEAR(static_cast<double>(time_.wall_ahead_us(NodeId{2})), kHour, 1000);
  EXPECT_NEAR(static_cast<double>(time_.wall_ahead_us(NodeId{3})), -kHour, 1000);
  EXPECT_EQ(time_.wall_ahead_us(NodeId{4}), 0) << "nobody has heard of it";
}

TEST_F(ClusterTimeTest, InvalidTimesAreIgnoredOrBounded) {
  pass(kSecond);
  time_.hear(NodeId{2}, now_us_ + 1, kNoon);
  time_.hear(NodeId{3}, now_us_, 0);
  correct(3);
  EXPECT_FALSE(time_.known()) << "one of three is no majority";
  time_.follow(INT64_MAX);
  EXPECT_GT(time_.now_us(), 0);
  time_.hear(NodeId{2}, now_us_, INT64_MIN);
  time_.hear(NodeId{3}, now_us_, INT64_MIN);
  correct(3);
  EXPECT_EQ(time_.now_us(), 0);
}

TEST_F(ClusterTimeTest, ClocksOfLearnersAndOfANonVotingLeaderDoNotCount) {
  Membership membership = voters(4);
  membership.members[0].voter = false;
  membership.members[3].voter = false;
  pass(kSecond, kHour);
  hear({{2, 0}, {3, 0}, {4, kHour}});
  time_.correct(membership, NodeId{0}, kFresh);
  EXPECT_EQ(wrong_ms(), 0);
}

}  // namespace
}  // namespace kvorum::replication
