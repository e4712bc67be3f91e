// Options of the cluster through failovers, restarts and snapshots.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/simulation/scenario.h"

namespace kvorum::simulation {
namespace {

uint64_t maxmemory_at(Scenario& story, Endpoint id) {
  return story.node(id).node()->options().values().maxmemory;
}

TEST(ScenarioOptionsTest, AnOptionHoldsAfterAFailoverAndARestartOfAllNodes) {
  Scenario story(3);
  story.elect();
  ScenarioClient client = story.client(story.follower());
  ASSERT_EQ(client.ask({"CONFIG", "SET", "maxmemory", "1"}), "OK");
  EXPECT_EQ(client.ask({"CONFIG", "GET", "maxmemory"}), "[maxmemory 1]");
  const Endpoint old = story.leader();
  story.crash(old);
  story.wait_for_leader();
  EXPECT_THAT(client.ask({"SET", "k", "v"}), testing::StartsWith("-OOM"));

  for (Endpoint id = 1; id <= 3; ++id) {
    if (id != old) story.power_cut(id);
  }
  story.elect();
  story.run_ms(1000);
  for (Endpoint id = 1; id <= 3; ++id) {
    EXPECT_THAT(story.client(id).ask({"SET", "k", "v"}), testing::StartsWith("-OOM"));
    EXPECT_EQ(maxmemory_at(story, id), 1u);
  }
  ASSERT_EQ(story.client(story.follower()).ask({"CONFIG", "SET", "maxmemory", "own"}), "OK");
  story.expect_recovery();
}

TEST(ScenarioOptionsTest, ADeposedLeaderTakesBackAnOptionThatWasNotCommitted) {
  Scenario story(3, [](Parameters& parameters) { parameters.write_quorum = "1"; });
  story.elect();
  const Endpoint old = story.leader();
  ScenarioClient client = story.client(old);
  story.cut_off(old);
  EXPECT_EQ(client.ask({"CONFIG", "SET", "maxmemory", "1"}, 50), "silence");
  EXPECT_EQ(maxmemory_at(story, old), 1u);
  story.run_ms(2000);
  EXPECT_EQ(maxmemory_at(story, old), 0u);
  story.reconnect();
  EXPECT_THAT(client.answer(), testing::StartsWith("-"));
  story.expect_recovery();
  for (Endpoint id = 1; id <= 3; ++id) EXPECT_EQ(maxmemory_at(story, id), 0u);
}

TEST(ScenarioOptionsTest, AnOptionComesWithASnapshot) {
  // SAVE would be refused during an automatic snapshot.
  Scenario story(3, [](Parameters& parameters) { parameters.snapshot_wal_bytes = 0; });
  story.elect();
  const Endpoint away = story.follower();
  story.crash(away);
  ScenarioClient client = story.client(story.leader());
  ASSERT_EQ(client.ask({"CONFIG", "SET", "maxmemory", "900000000", "backlog-size", "1mb"}), "OK");
  const std::string value(50'000, 'v');
  for (int i = 0; i < 60; ++i) ASSERT_EQ(client.ask({"SET", "k", value}), "OK");
  ASSERT_EQ(client.ask({"SAVE"}), "OK");
  story.run_ms(1000);
  story.start(away);
  story.run_ms(3000);
  EXPECT_EQ(maxmemory_at(story, away), 900'000'000u);
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
