#include "server/cluster/leadership/disk_watch.h"

#include <gtest/gtest.h>

namespace kvorum::server {
namespace {

using storage::Lsn;

constexpr int64_t kMillisecond = 1000;
constexpr int64_t kTimeout = 300 * kMillisecond;

// Writes of one record each, one after the other; the watch looks at them every 10 ms.
class DiskWatchTest : public ::testing::Test {
 protected:
  // Returns how often the watch asked for a hand-over. `others_ms`: until a majority of the others
  // had the record.
  int write_for_ms(int64_t ms, int64_t write_ms, int64_t others_ms) {
    int told = 0;
    for (const int64_t end_us = now_us_ + ms * kMillisecond; now_us_ < end_us;) {
      ++last_;
      const int64_t begin_us = now_us_;
      for (int64_t passed_ms = 0; passed_ms < write_ms; passed_ms += 10) {
        now_us_ = begin_us + passed_ms * kMillisecond;
        const Lsn elsewhere{passed_ms >= others_ms ? last_ : last_ - 1};
        if (!watch_.look({now_us_, kTimeout, begin_us, Lsn{last_}, elsewhere})) continue;
        ++told;
        if (somebody_takes_over_) watch_.handed_over(now_us_);
      }
      now_us_ = begin_us + write_ms * kMillisecond;
    }
    return told;
  }

  DiskWatch watch_;
  bool somebody_takes_over_ = true;
  int64_t now_us_ = 1'000'000'000;
  uint64_t last_ = 0;
};

TEST_F(DiskWatchTest, AConstantlySlowDiskIsReportedWithinSeconds) {
  EXPECT_EQ(write_for_ms(1500, 500, 2), 0) << "it may be over in a moment";
  EXPECT_EQ(write_for_ms(2500, 500, 2), 1);
}

TEST_F(DiskWatchTest, ASlowDiskIsReportedOnceInTenSeconds) {
  EXPECT_EQ(write_for_ms(10'000, 500, 2), 1);
  EXPECT_EQ(write_for_ms(10'000, 500, 2), 1);
}

TEST_F(DiskWatchTest, ASlowDiskIsReportedAgainIfNobodyTookOver) {
  somebody_takes_over_ = false;
  EXPECT_GT(write_for_ms(10'000, 500, 2), 10);
}

TEST_F(DiskWatchTest, AStuckWriteIsReportedAfterTwoElectionTimeouts) {
  EXPECT_EQ(write_for_ms(600, 600, 2), 0);
  EXPECT_EQ(write_for_ms(1, 700, 2), 1);
}

TEST_F(DiskWatchTest, LongCommandsDoNotCountAgainstTheDisk) {
  for (uint64_t lsn = 1; lsn <= 200; ++lsn) {
    const int64_t begin_us = now_us_;
    for (const int64_t turn_us : {kMillisecond, kMillisecond, 10 * kTimeout}) {
      now_us_ += turn_us;
      ASSERT_FALSE(watch_.look({now_us_, kTimeout, begin_us, Lsn{lsn}, Lsn{lsn}}));
    }
  }
}

TEST_F(DiskWatchTest, NothingIsReportedIfTheOthersAreHardlyFaster) {
  EXPECT_EQ(write_for_ms(60'000, 500, 70), 0);
  EXPECT_EQ(write_for_ms(60'000, 3000, 400), 0);
}

TEST_F(DiskWatchTest, NothingIsReportedIfTheMajorityNeedsThisDisk) {
  EXPECT_EQ(write_for_ms(60'000, 3000, 3000), 0);
}

TEST_F(DiskWatchTest, AnUsualDiskIsFastEnough) {
  EXPECT_EQ(write_for_ms(60'000, 30, 2), 0);
  for (int i = 0; i < 60; ++i) {
    EXPECT_EQ(write_for_ms(500, 500, 2), 0) << "a hiccup";
    EXPECT_EQ(write_for_ms(5000, 10, 2), 0);
  }
}

}  // namespace
}  // namespace kvorum::server
