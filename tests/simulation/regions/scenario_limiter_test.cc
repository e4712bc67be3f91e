// Rate limiters and sessions: the patterns that rest on expiry, across partitions.
#include "tests/simulation/regions/region_scenario.h"

namespace kvorum::simulation {
namespace {

void count_requests(RegionScenario& story, size_t site, int requests) {
  RegionClient client = story.client(site);
  for (int i = 0; i < requests; ++i) {
    if (client.ask("INCR limit") != "1") continue;
    EXPECT_EQ(client.ask("PEXPIRE limit 4000"), "1");
  }
}

TEST(RegionLimiterTest, AfterACutOfTenWindowsOnlyTheCurrentOneCounts) {
  RegionScenario story({1, 3});
  story.form();
  story.isolate(kB);
  for (int window = 0; window <= 10; ++window) {
    if (window > 0) story.run_ms(4050);
    count_requests(story, kA, 5);
    story.run_ms(200);
    count_requests(story, kB, 5);
  }
  story.reconnect();
  for (const size_t site : {kA, kB}) EXPECT_EQ(story.await(site, "GET limit", "10"), "10");
  story.run_ms(4000);
  EXPECT_EQ(story.ask(kA, "GET limit"), "nil");
}

TEST(RegionLimiterTest, CountsOfOneWindowAddUpAndTheFirstExpiryStays) {
  RegionScenario story({1, 1});
  story.form();
  story.isolate(kB);
  for (const size_t site : {kA, kB}) {
    EXPECT_EQ(story.ask(site, "INCRBY limit 5"), "5");
    EXPECT_EQ(story.ask(site, "EXPIRE limit 60"), "1");
    story.run_ms(10'000);
  }
  story.expect_agreement();
  EXPECT_EQ(story.ask(kB, "GET limit"), "10");
  EXPECT_LE(number_in(story.ask(kB, "TTL limit")), 40);
}

TEST(RegionLimiterTest, ACutBetweenTheIncrementAndTheExpiryLeavesAnExpiry) {
  for (const bool overwrites : {false, true}) {
    RegionScenario story({1, 1});
    story.form();
    EXPECT_EQ(story.ask(kA, "INCR limit"), "1");
    EXPECT_EQ(story.await(kB, "GET limit", "1"), "1");
    story.isolate(kB);
    EXPECT_EQ(story.ask(kA, "PEXPIRE limit 1000"), "1");
    story.run_ms(4000);
    if (overwrites) {
      EXPECT_EQ(story.ask(kB, "SET limit 7"), "OK");
    }
    count_requests(story, kB, 5);
    story.expect_agreement();
    story.run_ms(1100);
    for (const size_t site : {kA, kB}) {
      EXPECT_EQ(story.ask(site, "GET limit"), overwrites ? "12" : "nil");
    }
  }
}

TEST(RegionLimiterTest, AnAbsentThirdRegionDoesNotKeepACounterFromItsExpiry) {
  RegionScenario story({1, 1, 1});
  story.form();
  story.isolate(kC);
  EXPECT_EQ(story.ask(kA, "INCR limit"), "1");
  EXPECT_EQ(story.await(kB, "GET limit", "1"), "1");
  story.isolate(kA);
  EXPECT_EQ(story.ask(kA, "PEXPIRE limit 1000"), "1");
  story.run_ms(3000);
  EXPECT_EQ(story.ask(kB, "INCR limit"), "2");
  story.reconnect();
  story.isolate(kC);
  story.run_ms(10'000);
  for (const size_t site : {kA, kB}) EXPECT_EQ(story.ask(site, "GET limit"), "nil");
  story.expect_agreement();
}

TEST(RegionLimiterTest, AKeyForEachWindowKeepsWindowsApartWhateverArrivesLate) {
  RegionScenario story({1, 1});
  story.form();
  story.isolate(kB);
  for (int window = 0; window < 3; ++window) {
    for (const size_t site : {kA, kB}) {
      EXPECT_EQ(story.ask(site, base::concat("INCRBY limit:", window, " 5")), "5");
      EXPECT_EQ(story.ask(site, base::concat("EXPIRE limit:", window, " 8")), "1");
    }
    story.run_ms(4000);
  }
  story.reconnect();
  EXPECT_EQ(story.await(kA, "GET limit:2", "10"), "10");
  EXPECT_EQ(story.ask(kA, "GET limit:0"), "nil");
  story.run_ms(5000);
  EXPECT_EQ(story.ask(kB, "GET limit:2"), "nil");
}

TEST(RegionLimiterTest, ACounterThatWasMadeToLastGetsNoExpiry) {
  for (const size_t persisting : {kB, kC}) {
    RegionScenario story({1, 1, 1});
    story.form();
    story.isolate(kA);
    count_requests(story, kA, 1);
    story.run_ms(100);
    count_requests(story, kB, 1);
    EXPECT_EQ(story.await(persisting, "GET limit", "1"), "1");
    story.run_ms(500);
    EXPECT_EQ(story.ask(persisting, "PERSIST limit"), "1");
    story.run_ms(500);
    story.expect_agreement();
    story.run_ms(5000);
    EXPECT_EQ(story.ask(kA, "TTL limit"), "-1");
  }
}

TEST(RegionLimiterTest, ASlidingSessionLivesWhileEitherSideOfACutUsesIt) {
  RegionScenario story({1, 1});
  story.form();
  EXPECT_EQ(story.ask(kA, "HSET session user 1"), "1");
  EXPECT_EQ(story.ask(kA, "PEXPIRE session 3000"), "1");
  story.run_ms(300);
  story.isolate(kB);
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(story.ask(kB, "HINCRBY session visits 1"), std::to_string(i + 1));
    EXPECT_EQ(story.ask(kB, i < 9 ? "PEXPIRE session 3000" : "EXPIRE session 60"), "1");
    story.run_ms(1000);
  }
  story.expect_agreement();
  EXPECT_EQ(story.ask(kA, "HMGET session user visits"), "[1 10]");
}

}  // namespace
}  // namespace kvorum::simulation
