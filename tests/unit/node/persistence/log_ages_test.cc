// What keep-for keeps, whatever the clocks show.
#include "server/engine/persistence/log_ages.h"

#include <gtest/gtest.h>

#include <vector>

namespace kvorum::server {
namespace {

using storage::Lsn;

constexpr int64_t kHour = 3'600'000;
constexpr int64_t kDay = 24 * kHour;
constexpr int64_t kYear = 365 * kDay;
constexpr int64_t kNoon = 1'700'000'000'000;

TEST(LogAgesTest, RecordsOlderThanKeepForAreOldEnough) {
  LogAges ages;
  ages.set_keep(kHour);
  for (int64_t minute = 0; minute <= 300; ++minute) {
    ages.note(Lsn{static_cast<uint64_t>(1000 + minute)}, minute * 60'000);
    const auto old = static_cast<int64_t>(ages.old_enough(minute * 60'000).value());
    EXPECT_EQ(old, minute < 60 ? 0 : 1000 + minute - 60) << minute;
  }
}

TEST(LogAgesTest, WithoutKeepForNothingIsKept) {
  LogAges ages;
  ages.note(Lsn{5}, 0);
  EXPECT_EQ(ages.old_enough(0), Lsn::max());
  // When keep-for is switched on, all records count as made at this moment.
  ages.set_keep(kHour);
  ages.note(Lsn{7}, kDay);
  EXPECT_EQ(ages.old_enough(kDay + kHour - 1), Lsn{0});
  EXPECT_EQ(ages.old_enough(kDay + kHour), Lsn{7});
}

TEST(LogAgesTest, SnapshotsTellTheAgeOfRecordsFromBeforeTheStart) {
  LogAges ages;
  ages.set_keep(kDay);
  // The server was down for a week: that time does not count.
  ages.start({{Lsn{100}, kNoon - 30 * kHour}, {Lsn{200}, kNoon - 20 * kHour}, {Lsn{300}, kNoon}},
             kNoon, 0);
  EXPECT_EQ(ages.old_enough(0), Lsn{100});
  EXPECT_EQ(ages.old_enough(5 * kHour), Lsn{200});
  EXPECT_EQ(ages.old_enough(kDay), Lsn{300});
}

TEST(LogAgesTest, AClockJumpDoesNotMakeRecordsOlder) {
  for (const int64_t wrong_ms :
       {2 * kDay, 70 * kYear, -kDay, kHour / 2, kDay - 2 * kHour, -2 * kHour}) {
    // Each of the three snapshots in turn was taken while the clock was wrong.
    for (size_t wrong = 0; wrong < 3; ++wrong) {
      std::vector<LogAges::Snapshot> snapshots = {
          {Lsn{100}, kNoon - 2 * kHour}, {Lsn{200}, kNoon - kHour}, {Lsn{300}, kNoon}};
      snapshots[wrong].unix_ms += wrong_ms;
      LogAges ages;
      ages.set_keep(kDay);
      ages.start(snapshots, kNoon, 0);
      ages.note(Lsn{301}, 0);
      EXPECT_LE(ages.old_enough(kDay - kHour - 1), Lsn{100}) << wrong_ms << " at " << wrong;
      EXPECT_EQ(ages.old_enough(kDay), Lsn{301}) << "and nothing is kept for ever";
    }
  }
}

TEST(LogAgesTest, AClockSetByMoreThanKeepForDoesNotMakeRecordsOlder) {
  for (const int64_t wrong_ms : {2 * kDay, 70 * kYear, -kDay}) {
    LogAges ages;
    ages.set_keep(kDay);
    ages.start({{Lsn{100}, kNoon - 2 * kHour},
                {Lsn{200}, kNoon - kHour + wrong_ms},
                {Lsn{300}, kNoon + wrong_ms}},
               kNoon + wrong_ms, 0);
    ages.note(Lsn{301}, 0);
    EXPECT_EQ(ages.old_enough(kDay - 2 * kHour - 1), Lsn{0}) << wrong_ms;
    EXPECT_EQ(ages.old_enough(kDay), Lsn{301}) << "and nothing is kept for ever";
  }
}

TEST(LogAgesTest, ATruncationDoesNotMakeTheLogOlder) {
  LogAges ages;
  ages.set_keep(kHour);
  ages.note(Lsn{100}, 0);
  ages.note(Lsn{90}, kHour / 2);
  ages.note(Lsn{120}, kHour);
  EXPECT_EQ(ages.old_enough(kHour), Lsn{0});
  EXPECT_EQ(ages.old_enough(kHour + kHour / 2), Lsn{90});
  EXPECT_EQ(ages.old_enough(2 * kHour), Lsn{120});
}

}  // namespace
}  // namespace kvorum::server
