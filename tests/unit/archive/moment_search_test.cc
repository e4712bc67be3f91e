// Where a time of day is in a log, also if its clock was wrong for a while.
#include "storage/restore/moment_search.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/text.h"

namespace kvorum::storage {
namespace {

constexpr uint64_t kNoon = 1'700'000'000'000;

// The places in a log whose records have these times, in milliseconds from noon on: "last|next" for
// each.
std::string places_of(int64_t moment, const std::vector<int64_t>& times) {
  MomentSearch search(kNoon + static_cast<uint64_t>(moment));
  uint64_t lsn = 0;
  for (const int64_t time : times) search.pass(Lsn{++lsn}, kNoon + static_cast<uint64_t>(time));
  std::string text;
  for (const MomentSearch::Place& place : search.places()) {
    text += base::concat(text.empty() ? "" : " ", place.last.value(), "|", place.next.value());
  }
  return text;
}

TEST(MomentSearchTest, AMomentIsAfterTheNewestRecordNotLaterThanIt) {
  EXPECT_EQ(places_of(2000, {1000, 2000, 3000}), "2|3");
  EXPECT_EQ(places_of(2999, {1000, 2000, 3000}), "2|3");
  EXPECT_EQ(places_of(999, {1000, 2000, 3000}), "0|1");
  EXPECT_EQ(places_of(3000, {1000, 2000, 3000}), "3|0");
  EXPECT_EQ(places_of(1000, {1000, 1000, 1000, 1001}), "3|4");
  EXPECT_EQ(places_of(1000, {}), "0|0");
}

TEST(MomentSearchTest, AClockThatWasWrongAtOtherTimesDoesNotMatter) {
  EXPECT_EQ(places_of(9000, {1000, -7'200'000, 8000, 10'000}), "3|4");
  EXPECT_EQ(places_of(9000, {1000, 5000, 2000, 8000, 10'000, 7'200'000, 11'000}), "4|5");
}

// First case: the flush is record 4, and record 2 was made while the clock was ahead. Second case:
// the flush is record 2, and record 3 was made while the clock was behind.
TEST(MomentSearchTest, AMomentHasSeveralPlacesIfTimeWentBackOverIt) {
  EXPECT_EQ(places_of(9000, {1000, 7'200'000, 8000, 10'000}), "1|2 3|4");
  EXPECT_EQ(places_of(9000, {1000, 10'000, -7'200'000, 11'000}), "1|2 3|4");
  EXPECT_EQ(places_of(9000, {10'000, 1000}), "0|1 2|0");
}

TEST(MomentSearchTest, AStepBackOfAMessagesTimeMakesNoSecondPlace) {
  EXPECT_EQ(places_of(1000, {999, 1001, 1000, 1002}), "1|2");
}

TEST(MomentSearchTest, AnUnsteadyClockTakesBoundedMemory) {
  MomentSearch search(kNoon);
  for (uint64_t lsn = 1; lsn <= 1000; ++lsn) search.pass(Lsn{lsn}, kNoon + lsn % 2 * 5000);
  EXPECT_EQ(search.places().size(), MomentSearch::kMostPlaces);
}

}  // namespace
}  // namespace kvorum::storage
