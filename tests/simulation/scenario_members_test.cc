// Nodes that join and leave while others crash or are cut off.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using testing::StartsWith;

class ScenarioMembersTest : public testing::Test {
 protected:
  static void with_spare(Parameters& parameters) { parameters.spares = 1; }

  static storage::NodeId node_id(Endpoint id) { return storage::NodeId{static_cast<uint16_t>(id)}; }
  static std::string remove(Scenario& story, Endpoint through, Endpoint gone, int64_t ms = 6000) {
    return story.client(through).ask({"MEMBER", "REMOVE", std::to_string(gone)}, ms);
  }
  static std::string add(Scenario& story, Endpoint through, Endpoint added) {
    const std::string id = std::to_string(added);
    return story.client(through).ask({"MEMBER", "ADD", id, "node-" + id + ":7000"});
  }
  static bool wait_for_voter(Scenario& story, Endpoint id) {
    return story.simulation().run_until(
        [&] { return story.node(id).loaded() && replica_of(story, id).is_voter(); }, 20'000'000);
  }
};

// Dissertation, figure 4.6: only the leader's own log has the record that removes it. The other
// node cannot win, so the removed one has to, without counting itself in the majority.
TEST_F(ScenarioMembersTest, ALeaderThatCrashesWhileItRemovesItselfCompletesTheRemoval) {
  Scenario story(3);
  story.elect();
  const Endpoint third = story.follower();
  ASSERT_EQ(remove(story, story.leader(), third), "OK");
  story.crash(third);
  const Endpoint old = story.leader(), other = 6 - old - third;
  EXPECT_EQ(story.client(old).ask({"SET", "k", "v"}), "OK");
  cut_off(story, old, other);
  EXPECT_EQ(remove(story, old, old, 100), "silence");
  ASSERT_FALSE(replica_of(story, old).is_voter());
  story.run_ms(100);
  story.crash(old);
  story.reconnect();
  story.start(old);
  ASSERT_TRUE(story.simulation().run_until(
      [&] { return story.leader() == other && replica_of(story, other).settled(); }, 10'000'000));
  EXPECT_EQ(story.client(other).ask({"GET", "k"}), "v");
  EXPECT_EQ(replica_of(story, other).membership().voters().size(), 1u);
  story.expect_recovery();
}

// The remaining node is the only voter as soon as it gets the record. It still has to wait for the
// lease of the leader that is being removed.
TEST_F(ScenarioMembersTest, ALeaderThatRemovesItselfServesNoStaleRead) {
  Scenario story(3, with_leases);
  story.elect();
  const Endpoint third = story.follower();
  ASSERT_EQ(remove(story, story.leader(), third), "OK");
  const Endpoint old = story.leader(), next = 6 - old - third;
  ScenarioClient at_old = story.client(old), at_next = story.client(next);
  ASSERT_EQ(at_old.ask({"CLIENT", "CONSISTENCY", "linearizable"}), "OK");
  ASSERT_EQ(at_old.ask({"SET", "k", "1"}), "OK");
  story.node(next).slow_disk(100, story.simulation().world().now_us() + kSecondUs);
  EXPECT_EQ(remove(story, old, old, 0), "silence");
  ASSERT_TRUE(step_until(
      story, [&] { return !replica_of(story, next).membership().is_voter(node_id(old)); },
      kSecondUs));
  cut_off(story, old, next);
  ASSERT_TRUE(step_until(
      story, [&] { return story.node(next).leads() && replica_of(story, next).settled(); },
      5 * kSecondUs));
  ASSERT_EQ(at_next.ask({"SET", "k", "2"}), "OK");
  EXPECT_NE(at_old.ask({"GET", "k"}, 200), "1");
  story.expect_recovery();
}

TEST_F(ScenarioMembersTest, ARemovedNodeThatWasNotToldRaisesNobodysTerm) {
  Scenario story(3);
  story.elect();
  const Endpoint gone = story.follower();
  story.cut_off(gone);
  story.run_ms(1000);
  ASSERT_EQ(remove(story, story.leader(), gone), "OK");
  const storage::Term term = replica_of(story, story.leader()).term();
  story.run_ms(3000);
  story.reconnect();
  story.run_ms(5000);
  EXPECT_TRUE(cluster_of(*story.node(gone).node()).removed());
  EXPECT_EQ(replica_of(story, story.leader()).term(), term);
  EXPECT_THAT(story.client(gone).ask({"GET", "k"}), StartsWith("-CLUSTERDOWN"));
  story.expect_recovery();
}

// The deposed leader goes by a membership that the cluster does not have.
TEST_F(ScenarioMembersTest, ATruncatedMembershipIsNoLongerInForce) {
  Scenario story(3, with_spare);
  story.elect();
  const Endpoint old = story.leader();
  story.cut_off(old);
  EXPECT_EQ(story.client(old).ask({"MEMBER", "ADD", "4", "node-4:7000"}, 50), "silence");
  EXPECT_EQ(replica_of(story, old).membership().members.size(), 4u);
  ASSERT_TRUE(story.simulation().run_until(
      [&] { return story.leader() != 0 && story.leader() != old; }, 10'000'000));
  EXPECT_EQ(story.client(story.leader()).ask({"SET", "k", "v"}), "OK");
  story.reconnect();
  story.run_ms(2000);
  EXPECT_EQ(replica_of(story, old).membership().members.size(), 3u);
  story.expect_recovery();
}

// Only this node's log removes the node that is the leader now. It still needs that leader's
// address, to answer it and get the records that it has missed.
TEST_F(ScenarioMembersTest, AnUncommittedRemovalOfTheNextLeaderDoesNotCutItOff) {
  Scenario story(3);
  story.elect();
  const Endpoint old = story.leader(), next = story.follower(0), other = story.follower(1);
  ASSERT_EQ(story.client(old).ask({"SET", "k", "v"}), "OK");
  story.cut_off(old);
  EXPECT_EQ(remove(story, old, next, 100), "silence");
  story.crash(old);
  story.wait_for_leader();
  if (story.leader() == next) story.hand_over();
  // Enough records that the next leader, looking for the last common record, begins after the end
  // of the old leader's log.
  for (const char* value : {"1", "2", "3"}) {
    ASSERT_EQ(story.client(other).ask({"SET", "k", value}), "OK");
  }
  story.hand_over();
  ASSERT_EQ(story.leader(), next);
  story.reconnect();
  story.start(old);
  story.run_ms(2000);
  ASSERT_EQ(story.leader(), next);
  EXPECT_EQ(story.client(old).ask({"SET", "k", "w"}), "OK");
  story.expect_recovery();
}

// The last member has nobody to send records to, and later has somebody again.
TEST_F(ScenarioMembersTest, AClusterThatHasShrunkToOneNodeGrowsAgain) {
  for (const bool restarted : {false, true}) {
    SCOPED_TRACE(restarted);
    Scenario story(3, with_spare);
    story.elect();
    const Endpoint last = story.leader(), first_gone = story.follower(0);
    const Endpoint second_gone = 6 - last - first_gone;
    ASSERT_EQ(remove(story, last, first_gone), "OK");
    ASSERT_EQ(remove(story, last, second_gone), "OK");
    EXPECT_EQ(story.client(last).ask({"SET", "k", "alone"}), "OK");
    if (restarted) {
      story.crash(last);
      story.start(last);
      story.wait_for_leader();
      EXPECT_EQ(story.client(last).ask({"SET", "k", "alone again"}), "OK");
    }
    ASSERT_EQ(add(story, last, first_gone), "OK");
    ASSERT_TRUE(wait_for_voter(story, first_gone));
    ASSERT_EQ(add(story, first_gone, 4), "OK");
    story.start(4);
    ASSERT_TRUE(wait_for_voter(story, 4));
    story.crash(last);
    story.wait_for_leader();
    EXPECT_EQ(story.client(4).ask({"GET", "k"}), restarted ? "alone again" : "alone");
    story.start(last);
    story.expect_recovery();
  }
}

TEST_F(ScenarioMembersTest, ANodeJoinsThroughALeaderThatItsFileDoesNotName) {
  Scenario story(3, with_spare);
  story.elect();
  if (story.leader() != 3) story.hand_over(3);
  ASSERT_EQ(story.leader(), 3u);
  story.wait_for_leader();
  EXPECT_EQ(story.client(1).ask({"SET", "k", "v"}), "OK");
  ASSERT_EQ(add(story, 2, 4), "OK");
  story.start(4);
  ASSERT_TRUE(wait_for_voter(story, 4));
  EXPECT_EQ(story.client(4).ask({"GET", "k"}), "v");
  story.expect_recovery();
}

TEST_F(ScenarioMembersTest, WipedFoundersRejoinAClusterThatHasOutgrownTheirFiles) {
  Scenario story(2, [](Parameters& parameters) { parameters.spares = 3; });
  story.elect();
  for (const Endpoint id : {3, 4, 5}) {
    story.start(id);
    ASSERT_EQ(add(story, 1, id), "OK");
    ASSERT_TRUE(wait_for_voter(story, id));
    story.run_ms(200);
  }
  ASSERT_EQ(story.client(1).ask({"SET", "k", "v"}), "OK");
  for (const Endpoint id : {1, 2}) story.wipe(id);
  story.run_ms(10'000);
  for (const Endpoint id : {1, 2}) story.start(id);
  for (const Endpoint id : {1, 2}) {
    ASSERT_TRUE(wait_for_voter(story, id));
    EXPECT_EQ(story.client(id).ask({"GET", "k"}), "v");
  }
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
