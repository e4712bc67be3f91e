// Request ids, scripts and functions where chance rarely takes them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/simulation/scenario.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

TEST(ScenarioRequestsTest, IdsScriptsAndFunctionsOutliveFlushallAndComeWithASnapshot) {
  Scenario story(3, [](Parameters& parameters) {
    parameters.segment_bytes = 4 << 10;
    parameters.snapshot_wal_bytes = 8 << 10;
  });
  story.elect();
  const Endpoint late = story.follower();
  story.crash(late);
  ScenarioClient client = story.client(story.leader());
  client.ask({"SELECT", "1"});
  const std::string sha = client.ask({"SCRIPT", "LOAD", "return 'script'"});
  client.ask(
      {"FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 7 end)"});
  EXPECT_EQ(client.ask({"ONCE", "a", "INCR", "n"}), "1");
  EXPECT_EQ(client.ask({"FLUSHALL"}), "OK");
  for (int i = 0; i < 20; ++i) ASSERT_EQ(client.ask({"SET", "k", std::string(3000, 'v')}), "OK");
  story.run_ms(1500);
  // They forget the records in their memory.
  for (const Endpoint id : {other_than(late), other_than(late, other_than(late))}) {
    story.crash(id);
    story.start(id);
  }
  story.wait_for_leader();
  story.start(late);
  story.run_ms(2000);
  EXPECT_GT(story.simulation().world().faults.of(Fault::kLogReplaced), 0u);
  ASSERT_NO_FATAL_FAILURE(story.hand_over(late));

  client = story.client(late);
  client.ask({"SELECT", "1"});
  EXPECT_EQ(client.ask({"EVALSHA", sha, "0"}), "script");
  EXPECT_EQ(client.ask({"FCALL", "f", "0"}), "7");
  EXPECT_EQ(client.ask({"ONCE", "a", "INCR", "n"}), "1");
  EXPECT_EQ(client.ask({"GET", "n"}), "nil");
  story.expect_recovery();
}

TEST(ScenarioRequestsTest, ADroppedRequestIsLeftToItsRetryAndNotMerged) {
  Scenario story(3, [](Parameters& parameters) {
    parameters.write_quorum = "1";
    parameters.divergence = "merge";
  });
  story.elect();
  const Endpoint old = story.leader();
  ScenarioClient client = story.client(old);
  story.cut_off(old);
  EXPECT_EQ(client.ask({"ONCE", "a", "INCR", "n"}), "1");
  EXPECT_EQ(client.ask({"SET", "plain", "merged"}), "OK");
  story.run_ms(2000);
  story.reconnect();
  story.run_ms(3000);
  EXPECT_EQ(client.ask({"MGET", "plain", "n"}), "[merged nil]");
  EXPECT_EQ(client.ask({"ONCE", "a", "INCR", "n"}), "1");
  EXPECT_EQ(client.ask({"GET", "n"}), "1");
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
