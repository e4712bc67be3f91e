// Keyspaces that are not what the log says, because of faulty memory or a defect. Digest records
// find them, a majority decides which is right, and only the keyspace is replaced, never the log or
// a vote.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "storage/keyspace/keyspace.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using testing::StartsWith;

class ScenarioDivergenceTest : public testing::Test {
 protected:
  void elect(Scenario& story) {
    story.elect();
    leader_ = story.leader();
    ASSERT_EQ(story.client(leader_).ask({"SET", "key", "right"}), "OK");
    ASSERT_EQ(story.client(leader_).ask({"SET", "other", "value"}), "OK");
    story.run_ms(2000);
    ASSERT_EQ(story.leader(), leader_);
  }

  // The node then finds a value under the key that was never written.
  static void damage(Scenario& story, Endpoint id, std::string_view value) {
    storage::Effect effect;
    effect.key = "key";
    effect.value = value;
    damage(story, id, effect);
  }
  static void damage(Scenario& story, Endpoint id, const storage::Effect& effect) {
    SimulatedNode& node = story.node(id);
    story.simulation().node_observer().keyspace_damaged(node);
    storage::Keyspace& keyspace = node.node()->keyspace();
    storage::Inverse inverse;
    keyspace.apply(effect, keyspace.find(0, effect.key)->stamp(), inverse);
  }

  static bool differs(Scenario& story, Endpoint id) {
    return cluster_of(*story.node(id).node()).keyspace_differs();
  }

  // The next digest record, which follows a write, finds the difference; then the keyspace is
  // replaced.
  static bool replaced(Scenario& story, Endpoint id) {
    return step_until(
        story, [&] { return !differs(story, id); }, 10 * kSecondUs);
  }

  Endpoint leader_ = 0;
};

TEST_F(ScenarioDivergenceTest, AFollowerThatDiffersServesNoReadsAndGetsAnotherKeyspace) {
  Scenario story(3);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  const Endpoint wrong = story.follower();
  damage(story, wrong, "never written");
  ScenarioClient client = story.client(wrong);
  EXPECT_EQ(client.ask({"GET", "key"}), "never written");
  const storage::Position log = log_of(story, wrong).last();
  const auto term = replica_of(story, wrong).term();
  ASSERT_EQ(story.client(leader_).ask({"SET", "other", "value"}), "OK");
  ASSERT_TRUE(step_until(
      story, [&] { return differs(story, wrong); }, 5 * kSecondUs));
  // The client asks before the node has another keyspace: the leader answers.
  EXPECT_EQ(client.ask({"GET", "key"}), "right");
  ASSERT_TRUE(replaced(story, wrong));
  EXPECT_EQ(client.ask({"GET", "key"}), "right");
  EXPECT_EQ(client.ask({"CLIENT", "CONSISTENCY", "prefix"}), "OK");
  EXPECT_EQ(client.ask({"GET", "key"}), "right");
  EXPECT_TRUE(replica_of(story, wrong).log().contains(log)) << "the log stays";
  EXPECT_EQ(replica_of(story, wrong).term(), term);
  EXPECT_EQ(story.leader(), leader_);
  story.expect_recovery();
}

TEST_F(ScenarioDivergenceTest, AListInAnotherOrderDiffers) {
  Scenario story(3);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  const Endpoint wrong = story.follower();
  ASSERT_EQ(story.client(leader_).ask({"RPUSH", "list", "a", "b"}), "2");
  story.run_ms(100);
  std::string rows;
  for (const std::string_view name : {"b", "a"}) {
    storage::append_row({.name = name}, storage::RowTail::kNothing, rows);
  }
  storage::Effect effect;
  effect.type = storage::ValueType::kList;
  effect.key = "list";
  effect.value = rows;
  damage(story, wrong, effect);
  ASSERT_EQ(story.client(leader_).ask({"SET", "other", "value"}), "OK");
  ASSERT_TRUE(step_until(
      story, [&] { return differs(story, wrong); }, 5 * kSecondUs));
  ASSERT_TRUE(replaced(story, wrong));
  EXPECT_EQ(story.client(wrong).ask({"LRANGE", "list", "0", "-1"}), "[a b]");
  story.expect_recovery();
}

// It acknowledges and votes meanwhile, as its log is right: without it there would be no majority.
TEST_F(ScenarioDivergenceTest, ANodeThatDiffersStillCountsForWrites) {
  Scenario story(3);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  const Endpoint wrong = story.follower(0), third = story.follower(1);
  damage(story, wrong, "never written");
  ASSERT_EQ(story.client(leader_).ask({"SET", "other", "value"}), "OK");
  ASSERT_TRUE(step_until(
      story, [&] { return differs(story, wrong); }, 5 * kSecondUs));
  story.crash(third);
  EXPECT_EQ(story.client(leader_).ask({"SET", "key", "newer"}), "OK");
  EXPECT_EQ(story.client(wrong).ask({"GET", "key"}), "newer");
  story.start(third);
  story.expect_recovery();
}

TEST_F(ScenarioDivergenceTest, ALeaderThatDiffersStepsDownFirst) {
  Scenario story(3);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  damage(story, leader_, "never written");
  ASSERT_EQ(story.client(leader_).ask({"SET", "other", "value"}), "OK");
  ASSERT_TRUE(step_until(
      story, [&] { return differs(story, leader_); }, 5 * kSecondUs));
  EXPECT_FALSE(story.node(leader_).leads());
  ASSERT_TRUE(step_until(
      story, [&] { return story.leader() != 0; }, 10 * kSecondUs));
  EXPECT_NE(story.leader(), leader_);
  ASSERT_TRUE(replaced(story, leader_));
  EXPECT_EQ(story.client(leader_).ask({"GET", "key"}), "right");
  story.expect_recovery();
}

// The wrong keyspace was also saved as a snapshot, which has to go with it.
TEST_F(ScenarioDivergenceTest, ASnapshotOfAKeyspaceThatDifferedIsNotLoadedAgain) {
  Scenario story(3);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  const Endpoint wrong = story.follower();
  damage(story, wrong, "never written");
  EXPECT_THAT(story.client(wrong).ask({"BGSAVE"}), StartsWith("Background saving started"));
  ASSERT_EQ(story.client(leader_).ask({"SET", "other", "value"}), "OK");
  ASSERT_TRUE(step_until(
      story, [&] { return differs(story, wrong); }, 5 * kSecondUs));
  ASSERT_TRUE(replaced(story, wrong));
  story.crash(wrong);
  story.start(wrong);
  ASSERT_TRUE(step_until(
      story, [&] { return story.node(wrong).loaded(); }, 10 * kSecondUs));
  story.run_ms(1000);
  ScenarioClient client = story.client(wrong);
  EXPECT_EQ(client.ask({"CLIENT", "CONSISTENCY", "prefix"}), "OK");
  EXPECT_EQ(client.ask({"GET", "key"}), "right");
  story.expect_recovery();
}

// No node can know which keyspace is right, so none is discarded and all nodes go on.
TEST_F(ScenarioDivergenceTest, WithoutAMajorityNobodyDiscardsAnything) {
  Scenario story(3);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  const Endpoint one = story.follower(0), other = story.follower(1);
  damage(story, one, "of one");
  damage(story, other, "of another");
  ASSERT_EQ(story.client(leader_).ask({"SET", "other", "value"}), "OK");
  story.run_ms(5000);
  for (const auto& [node, value] :
       {std::pair(leader_, "right"), {one, "of one"}, {other, "of another"}}) {
    EXPECT_FALSE(differs(story, node));
    EXPECT_EQ(story.client(node).ask({"GET", "key"}), value);
    EXPECT_EQ(story.client(node).ask({"SET", "other", "value"}), "OK");
  }
  EXPECT_EQ(story.leader(), leader_);
  story.expect_well();
}

}  // namespace
}  // namespace kvorum::simulation
