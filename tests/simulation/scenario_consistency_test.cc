// What reads at followers promise: read indexes, tokens, and leaders that were deposed and do not
// know it. Each scenario is the shortest way to the effect of one planted bug of mutants/.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using replication::Role;
using testing::StartsWith;

void slow_elections(Parameters& parameters) {
  parameters.election_timeout_ms = 1000;
  parameters.heartbeat_ms = 100;
}

// The reply of a command that was not answered at first.
std::string late_reply(ScenarioClient client) { return client.ask({"PING"}); }

class ScenarioConsistencyTest : public testing::Test {
 protected:
  void elect(Scenario& story) {
    story.elect();
    leader_ = story.leader();
    follower_ = story.follower();
    ASSERT_EQ(story.client(leader_).ask({"SET", "k", "old"}), "OK");
    story.run_ms(500);
  }
  ScenarioClient client_with(Scenario& story, const char* level) {
    ScenarioClient client = story.client(follower_);
    EXPECT_EQ(client.ask({"CLIENT", "CONSISTENCY", level}), "OK");
    return client;
  }

  Endpoint leader_ = 0, follower_ = 0;
};

// The old leader has told another node to campaign. That node was elected, but neither the old
// leader nor the follower that asks it can hear of that.
TEST_F(ScenarioConsistencyTest, ADeposedLeaderAnswersNoReadIndex) {
  Scenario story(5, slow_elections);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  ScenarioClient client = client_with(story, "linearizable");
  const Endpoint next = other_than(leader_, follower_);
  cluster_of(*story.node(leader_).node()).transfer(storage::NodeId{static_cast<uint16_t>(next)});
  ASSERT_TRUE(step_until(
      story, [&] { return replica_of(story, next).role() == Role::kCandidate; }, kSecondUs));
  for (Endpoint id = 1; id <= 5; ++id) {
    if (id == leader_ || id == follower_) continue;
    cut_off(story, leader_, id);
    cut_off(story, follower_, id);
  }
  ASSERT_TRUE(step_until(
      story, [&] { return replica_of(story, next).settled(); }, kSecondUs));
  ASSERT_EQ(story.client(next).ask({"SET", "k", "new"}), "OK");
  ASSERT_TRUE(story.node(leader_).leads());
  EXPECT_THAT(client.ask({"GET", "k"}), StartsWith("-TRYAGAIN"));
  story.reconnect();
  EXPECT_EQ(client.ask({"GET", "k"}), "new");
  story.expect_recovery();
}

// SETNX must not be told that a key exists which the next leader has deleted.
TEST_F(ScenarioConsistencyTest, AWriteThatChangesNothingIsConfirmedOnTheLevelPrefixToo) {
  Scenario story(3);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  ScenarioClient client = story.client(leader_);
  ASSERT_EQ(client.ask({"CLIENT", "CONSISTENCY", "prefix"}), "OK");
  ASSERT_EQ(client.ask({"SET", "k", "old"}), "OK");
  cut_off(story, leader_, follower_);
  cut_off(story, leader_, other_than(leader_, follower_));
  EXPECT_EQ(client.ask({"GET", "k"}), "old");
  EXPECT_THAT(client.ask({"SETNX", "k", "new"}), StartsWith("-CLUSTERDOWN"));
  story.reconnect();
  story.expect_recovery();
}

TEST_F(ScenarioConsistencyTest, ALaterReadNeedsANewReadIndexRequest) {
  Scenario story(3, slow_elections);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  ScenarioClient first = client_with(story, "linearizable"),
                 second = client_with(story, "linearizable");
  network_of(story).block(leader_, follower_);
  EXPECT_EQ(first.ask({"GET", "k"}, 50), "silence");
  ASSERT_EQ(story.client(leader_).ask({"SET", "k", "new"}), "OK");
  EXPECT_EQ(second.ask({"GET", "k"}, 50), "silence");
  story.reconnect();
  EXPECT_EQ(late_reply(second), "new");
  story.expect_recovery();
}

TEST_F(ScenarioConsistencyTest, ALaterReadOfTheSameConnectionAsksForANewReadIndex) {
  Scenario story(3, slow_elections);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  ScenarioClient client = client_with(story, "linearizable");
  EXPECT_EQ(client.ask({"GET", "k"}), "old");
  network_of(story).block(leader_, follower_);
  ASSERT_EQ(story.client(leader_).ask({"SET", "k", "new"}), "OK");
  EXPECT_EQ(client.ask({"GET", "k"}, 50), "silence");
  story.reconnect();
  EXPECT_EQ(late_reply(client), "new");
  story.expect_recovery();
}

TEST_F(ScenarioConsistencyTest, ATokenKeepsReadsWaitingAtAnotherNode) {
  Scenario story(3, slow_elections);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  ScenarioClient here = story.client(leader_), there = client_with(story, "session");
  network_of(story).block(leader_, follower_);
  ASSERT_EQ(here.ask({"SET", "k", "new"}), "OK");
  EXPECT_EQ(there.ask({"GET", "k"}), "old");
  ASSERT_EQ(there.ask({"CLIENT", "TOKEN", here.ask({"CLIENT", "TOKEN"})}), "OK");
  EXPECT_EQ(there.ask({"GET", "k"}, 50), "silence");
  story.reconnect();
  EXPECT_EQ(late_reply(there), "new");
  story.expect_recovery();
}

TEST_F(ScenarioConsistencyTest, ATokenCoversWhatTheConnectionHasRead) {
  Scenario story(3, slow_elections);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  network_of(story).block(leader_, follower_);
  ASSERT_EQ(story.client(leader_).ask({"SET", "k", "new"}), "OK");
  story.run_ms(200);
  for (const Endpoint node : {leader_, other_than(leader_, follower_)}) {
    ScenarioClient here = story.client(node), there = client_with(story, "session");
    ASSERT_EQ(here.ask({"GET", "k"}), "new");
    ASSERT_EQ(there.ask({"CLIENT", "TOKEN", here.ask({"CLIENT", "TOKEN"})}), "OK");
    EXPECT_EQ(there.ask({"GET", "k"}, 50), "silence");
  }
  story.reconnect();
  story.expect_recovery();
}

TEST_F(ScenarioConsistencyTest, NoTokenIsGivenForUncommittedWrites) {
  Scenario story(3, slow_elections);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  ScenarioClient client = story.client(leader_);
  ASSERT_EQ(client.ask({"CLIENT", "QUORUM", "1"}), "OK");
  story.cut_off(leader_);
  ASSERT_EQ(client.ask({"SET", "k", "lost"}), "OK");
  EXPECT_THAT(client.ask({"CLIENT", "TOKEN"}), StartsWith("-TRYAGAIN"));
  story.reconnect();
  story.wait_for_leader();
  story.run_ms(2000);
  // A record that was lost keeps nobody waiting: the log of the next leader goes on without it.
  EXPECT_EQ(client.ask({"GET", "k"}), "old");
  EXPECT_THAT(client.ask({"CLIENT", "TOKEN"}), StartsWith("k1-"));
  story.expect_recovery();
}

// The leader's lease was renewed many times without this follower.
TEST_F(ScenarioConsistencyTest, ACutOffFollowerRefusesLinearizableReads) {
  Scenario story(3);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  ScenarioClient client = client_with(story, "linearizable");
  story.cut_off(follower_);
  ASSERT_EQ(story.client(leader_).ask({"SET", "k", "new"}), "OK");
  EXPECT_THAT(client.ask({"GET", "k"}, 1000), StartsWith("-CLUSTERDOWN"));
  EXPECT_THAT(client.ask({"GET", "k"}, 10), StartsWith("-CLUSTERDOWN"));
  ASSERT_EQ(client.ask({"CLIENT", "CONSISTENCY", "prefix"}), "OK");
  EXPECT_EQ(client.ask({"GET", "k"}), "old");
  story.expect_recovery();
}

// A follower comes back with an empty disk and is asked at once. On no level may it say that a key
// is not there. Its disk is slow, so it gets the first keys long before the last.
TEST_F(ScenarioConsistencyTest, AWipedFollowerReportsNoKeyMissing) {
  Scenario story(3);
  ASSERT_NO_FATAL_FAILURE(elect(story));
  ScenarioClient writer = story.client(leader_);
  const std::string value(20'000, 'v');
  for (int i = 0; i < 30; ++i) {
    ASSERT_EQ(writer.ask({"SET", "key" + std::to_string(i), value}), "OK");
  }
  story.wipe(follower_);
  SimulatedNode& wiped = story.node(follower_);
  wiped.slow_disk(1000, 3600 * kSecondUs);
  wiped.start();
  int values = 0;
  for (int i = 0; i < 60; ++i) {
    const char* level = i % 3 == 0 ? "linearizable" : i % 3 == 1 ? "session" : "prefix";
    ScenarioClient client = story.client(follower_);
    client.ask({"CLIENT", "CONSISTENCY", level}, 100);
    const std::string answer = client.ask({"GET", "key29"}, 100);
    EXPECT_NE(answer, "nil") << level << " after " << i;
    values += answer == value ? 1 : 0;
  }
  EXPECT_GT(values, 0);
  story.expect_recovery();
}

// A virtual machine is suspended, and its clock with it. When it goes on it hears no other node,
// and believes that its followers have answered it a moment ago. Returns its answer to a client
// that reads a key which the others have overwritten.
class ScenarioSuspendedTest : public ScenarioConsistencyTest {
 protected:
  std::string read_at_suspended_leader(bool lease_based_reads) {
    Scenario story(
        3, [&](Parameters& parameters) { parameters.lease_based_reads = lease_based_reads; });
    elect(story);
    if (HasFatalFailure()) return {};
    ScenarioClient at_leader = story.client(leader_), at_follower = story.client(follower_);
    story.node(leader_).suspend(5 * kSecondUs);
    story.cut_off(leader_);
    story.run_ms(2000);
    EXPECT_EQ(at_follower.ask({"SET", "k", "new"}), "OK");
    step_until(
        story, [&] { return !story.node(leader_).paused(); }, 5 * kSecondUs);
    EXPECT_TRUE(story.node(leader_).leads()) << "it cannot know better yet";
    const std::string answer = at_leader.ask({"GET", "k"});
    story.reconnect();
    story.run_ms(1000);
    EXPECT_EQ(at_leader.ask({"GET", "k"}), "new");
    story.expect_recovery();
    return answer;
  }
};

TEST_F(ScenarioSuspendedTest, ASuspendedLeaderWithoutALeaseServesNoStaleRead) {
  EXPECT_THAT(read_at_suspended_leader(/*lease_based_reads=*/false), StartsWith("-CLUSTERDOWN"));
}

// For this reason docs/concepts/consistency.md says which machines must not use a lease.
TEST_F(ScenarioSuspendedTest, ASuspendedLeaderWithALeaseMayServeAStaleRead) {
  EXPECT_EQ(read_at_suspended_leader(/*lease_based_reads=*/true), "old");
}

}  // namespace
}  // namespace kvorum::simulation
