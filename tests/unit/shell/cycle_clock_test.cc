#include "server/shell/process/cycle_clock.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace kvorum::server {
namespace {

class CycleClockTest : public testing::Test {
 protected:
  // Looks at the clock every microsecond, for a millisecond. Returns the largest error.
  int64_t look(int64_t cycles_per_us) {
    int64_t worst_ns = 0;
    readings_ = 0;
    for (int i = 0; i < 1000; ++i) {
      pass(1, cycles_per_us);
      const int64_t told_ns = clock_.now_ns(cycles_, [this] {
        ++readings_;
        return real_ns_;
      });
      if (std::abs(told_ns - real_ns_) > std::abs(worst_ns)) worst_ns = told_ns - real_ns_;
    }
    return worst_ns;
  }
  void pass(int64_t us, int64_t cycles_per_us) {
    real_ns_ += 1000 * us;
    cycles_ += static_cast<uint64_t>(us * cycles_per_us);
  }
  void learn_rate(int64_t cycles_per_us) {
    look(cycles_per_us);
    pass(1'000'000, cycles_per_us);
    look(cycles_per_us);
  }

  CycleClock clock_;
  int64_t real_ns_ = 5'000'000'000;
  uint64_t cycles_ = uint64_t{1} << 50;
  int readings_ = 0;
};

TEST_F(CycleClockTest, TheRealClockIsReadUntilTheRateIsKnownAndSeldomThen) {
  EXPECT_EQ(look(3000), 0);
  EXPECT_EQ(readings_, 1000);
  learn_rate(3000);
  const int64_t error_ns = look(3000);
  EXPECT_LE(error_ns, 0) << "never ahead";
  EXPECT_GT(error_ns, -1000);
  EXPECT_LT(readings_, 40);
}

TEST_F(CycleClockTest, WithoutACounterItIsTheRealClock) {
  cycles_ = 0;
  learn_rate(0);
  EXPECT_EQ(look(0), 0);
}

TEST_F(CycleClockTest, ACounterThatMisbehavesNeverPutsItFarAhead) {
  learn_rate(3000);
  EXPECT_LE(look(300'000), CycleClock::kSpanNs);
  EXPECT_LE(look(3000), CycleClock::kSpanNs);
  cycles_ = 17;
  EXPECT_LE(look(3000), CycleClock::kSpanNs);
  pass(3'600'000'000, 0);  // the machine was suspended
  EXPECT_LE(look(3000), CycleClock::kSpanNs);
  learn_rate(2000);
  EXPECT_GT(look(2000), -1000) << "and it learns the new rate";
  EXPECT_LT(readings_, 40);
}

}  // namespace
}  // namespace kvorum::server
