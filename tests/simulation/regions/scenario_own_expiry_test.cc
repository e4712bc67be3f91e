// Expiries that a region has set by its own clock, while another region's clock contradicts it.
#include <gmock/gmock.h>

#include "tests/simulation/regions/region_scenario.h"

namespace kvorum::simulation {
namespace {

using testing::StartsWith;

// Afterwards b's clock contradicts a's, and neither is confirmed.
void restart_with_b_behind(RegionScenario& story, int64_t stop_ms) {
  story.run_ms(1500);
  for (const size_t site : {kA, kB}) {
    for (const auto& node : story.site(site).nodes()) node->crash();
  }
  story.run_ms(stop_ms);
  story.site(kB).set_clocks(-1000 * (stop_ms + 1000));
  for (const size_t site : {kA, kB}) {
    for (const auto& node : story.site(site).nodes()) node->start();
  }
  story.run_ms(20'000);
}

TEST(RegionOwnExpiryTest, ALockEndsOnTimeThoughAnotherClockDisagrees) {
  for (const auto& [nodes, stop_ms] : {std::pair{1, 8000}, {3, 8000}, {1, 90'000}}) {
    RegionScenario story({nodes, 1});
    story.form();
    restart_with_b_behind(story, stop_ms);
    for (const int database : {0, 3}) {
      SCOPED_TRACE(base::concat(nodes, " nodes, ", stop_ms, " ms, database ", database));
      EXPECT_EQ(story.ask(kA, "SET lock 1 NX PX 500", database), "OK");
      EXPECT_EQ(story.ask(kA, "SET lock 2 NX PX 500", database), "nil");
      EXPECT_EQ(story.ask(kA, "INCR window", database), "1");
      EXPECT_EQ(story.ask(kA, "PEXPIRE window 500", database), "1");
      EXPECT_EQ(story.ask(kA, "INCR window", database), "2");
      story.run_ms(600);
      EXPECT_EQ(story.ask(kA, "SET lock 3 NX PX 500", database), "OK");
      EXPECT_EQ(story.ask(kA, "GET window", database), "nil");
      EXPECT_EQ(story.ask(kA, "INCR window", database), "1");
    }
  }
}

TEST(RegionOwnExpiryTest, AnOwnExpiryAlsoHoldsForWatch) {
  RegionScenario story({1, 1});
  story.form();
  restart_with_b_behind(story, 8000);
  RegionClient client = story.client(kA);
  EXPECT_EQ(client.ask("SET lock 1 PX 500"), "OK");
  story.run_ms(600);
  for (const char* command : {"WATCH lock", "MULTI", "SET lock 2"}) client.ask(command);
  EXPECT_EQ(client.ask("EXEC"), "[OK]");
}

TEST(RegionOwnExpiryTest, AWriteThatKeepsAnotherClocksExpiryLeavesItInDoubt) {
  RegionScenario story({1, 1});
  story.form();
  EXPECT_EQ(story.ask(kA, "SET old 1 EX 57", 3), "OK");
  restart_with_b_behind(story, 30'000);
  EXPECT_EQ(story.ask(kA, "INCR old", 3), "2");
  // By a's clock it has about 5 s to live.
  EXPECT_EQ(story.ask(kB, "SET other 1 EX 36"), "OK");
  EXPECT_EQ(story.await(kA, "GET other", "1"), "1");
  EXPECT_EQ(story.ask(kA, "INCR other"), "2");
  story.run_ms(10'000);
  EXPECT_THAT(story.ask(kA, "INCR old", 3), StartsWith("-TRYAGAIN"));
  EXPECT_THAT(story.ask(kA, "INCR other"), StartsWith("-TRYAGAIN"));
}

TEST(RegionOwnExpiryTest, AStepOfTheClockPutsItsOwnExpiriesInDoubt) {
  RegionScenario story({1, 1});
  story.form();
  restart_with_b_behind(story, 8000);
  EXPECT_EQ(story.ask(kA, "SET lock 1 EX 30", 3), "OK");
  story.site(kA).set_clocks(40'000'000);
  story.run_ms(500);
  EXPECT_THAT(story.ask(kA, "SET lock 2 NX", 3), StartsWith("-TRYAGAIN"));
}

// The key is only hidden while another region may have renewed it, so no record tells of the
// change.
TEST(RegionWatchTest, AKeyThatExpiredUnderAWatchFailsExecAfterAFailover) {
  RegionScenario story({1, 3});
  story.form();
  story.isolate(kB);
  RegionClient client = story.client(kB);
  EXPECT_EQ(client.ask("SET lock mine PX 150"), "OK");
  EXPECT_EQ(client.ask("WATCH lock"), "OK");
  EXPECT_EQ(client.ask("GET lock"), "mine");
  story.run_ms(200);
  story.fail_over(kB);
  EXPECT_EQ(client.ask("MULTI"), "OK");
  EXPECT_EQ(client.ask("INCR work"), "QUEUED");
  EXPECT_EQ(client.ask("EXEC"), "nil");
  story.expect_agreement();
}

}  // namespace
}  // namespace kvorum::simulation
