// Commands that take longer than an election: base/long_work.h, and docs/internals/replication.md,
// "Sleep".
#include <gtest/gtest.h>

#include <string>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

TEST(ScenarioLongWorkTest, ALeaderIsNotDeposedForALongCommand) {
  Scenario story(3);
  story.elect();
  story.run_ms(300);
  const Endpoint leader = story.leader();
  const storage::Term term = replica_of(story, leader).term();
  story.node(leader).work(5 * kSecondUs);
  story.run_ms(6000);
  EXPECT_EQ(story.leader(), leader);
  for (Endpoint id = 1; id <= 3; ++id) EXPECT_EQ(replica_of(story, id).term(), term);
  EXPECT_EQ(story.client(leader).ask({"SET", "key", "value"}), "OK");
  story.expect_recovery();
}

// Both followers apply a long value at the same time: no majority reads what the leader sends.
TEST(ScenarioLongWorkTest, ALeaderStaysWhileItsFollowersAreBusy) {
  Scenario story(3);
  story.elect();
  story.run_ms(300);
  const Endpoint leader = story.leader();
  const storage::Term term = replica_of(story, leader).term();
  for (const int n : {0, 1}) story.node(story.follower(n)).work(3 * kSecondUs);
  ScenarioClient client = story.client(leader);
  client.ask({"SET", "key", "value"}, 2000);
  EXPECT_TRUE(story.node(leader).leads());
  EXPECT_EQ(client.ask({"GET", "key"}, 0), "silence") << "who works promises no lease";
  story.run_ms(2000);
  EXPECT_EQ(story.leader(), leader);
  EXPECT_EQ(replica_of(story, leader).term(), term);
  story.expect_recovery();
}

// The leader is cut off while it works, so its signs of life do not arrive. Another leader is
// elected, and what the old one reads after its work may be old.
TEST(ScenarioLongWorkTest, ALongCommandDoesNotExtendTheLease) {
  Scenario story(3, with_leases);
  story.elect();
  const Endpoint old = story.leader();
  ASSERT_EQ(story.client(old).ask({"SET", "key", "old"}), "OK");
  story.run_ms(300);
  ScenarioClient reader = story.client(old);
  story.cut_off(old);
  story.node(old).work(5 * kSecondUs);
  const auto elected = [&] { return story.leader() != old && story.leader() != 0; };
  ASSERT_TRUE(step_until(story, elected, 4 * kSecondUs));
  ASSERT_EQ(story.client(story.leader()).ask({"SET", "key", "new"}), "OK");
  EXPECT_NE(reader.ask({"GET", "key"}, 8000), "old");
  story.reconnect();
  story.expect_recovery();
}

// Both followers' disks take far longer than it takes to notice a lost message.
TEST(ScenarioLongWorkTest, ALongRecordIsSentOnceHoweverSlowTheDisk) {
  Scenario story(3);
  story.elect();
  story.run_ms(300);
  const Endpoint leader = story.leader();
  const storage::Term term = replica_of(story, leader).term();
  const int64_t until_us = story.simulation().world().now_us() + 3 * kSecondUs / 2;
  for (const int n : {0, 1}) story.node(story.follower(n)).stick_disk(until_us);
  const uint64_t before = network_of(story).bytes_of(leader);
  const std::string value(500'000, 'v');
  ScenarioClient client = story.client(leader);
  ASSERT_EQ(client.ask({"SET", "key", value}), "OK");
  EXPECT_LT(network_of(story).bytes_of(leader) - before, 2 * value.size() + 200'000);
  EXPECT_EQ(replica_of(story, leader).term(), term);
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
