// CONFIG SET of the write quorum, divergence and the timing.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class ScenarioMembershipOptionsTest : public testing::Test {
 protected:
  void SetUp() override {
    story.elect();
    story.run_ms(200);
    leader = story.leader();
    follower = story.follower(0);
    other = story.follower(1);
  }
  void TearDown() override { story.expect_recovery(); }

  std::string set(Endpoint at, std::string_view name, std::string_view value) {
    return story.client(at).ask({"CONFIG", "SET", name, value});
  }
  std::string set_timing(std::string_view timeout, std::string_view heartbeat, int64_t ms = 6000) {
    return story.client(leader).ask(
        {"CONFIG", "SET", "election-timeout-ms", timeout, "heartbeat-ms", heartbeat}, ms);
  }
  // The clients of expect_recovery() judge their replies by the quorum that the nodes started with.
  void restore_quorum() { ASSERT_EQ(set(follower, "write-quorum", "majority"), "OK"); }
  std::string quorum_at(Endpoint at) {
    return story.client(at).ask({"CONFIG", "GET", "write-quorum"});
  }
  void stick_disk(Endpoint id, int64_t ms) {
    story.node(id).stick_disk(story.simulation().world().now_us() + 1000 * ms);
  }
  void await_new_leader() {
    ASSERT_TRUE(step_until(
        story, [&] { return story.leader() != 0 && story.leader() != leader; }, 10 * kSecondUs));
  }

  Scenario story{3, with_leases};
  Endpoint leader = 0, follower = 0, other = 0;
};

TEST_F(ScenarioMembershipOptionsTest, ANodeThatHasNotCaughtUpGoesByThePresentTiming) {
  story.wipe(other);
  ASSERT_EQ(set_timing("10000", "2000"), "OK");
  story.start(other);
  ASSERT_TRUE(step_until(
      story, [&] { return story.node(other).loaded(); }, 5 * kSecondUs));
  stick_disk(other, 8000);
  story.simulation().world().network.slow_down(other, 100'000);
  const auto follows = [&] { return replica_of(story, other).leader().value() == leader; };
  ASSERT_TRUE(step_until(story, follows, 5 * kSecondUs));
  story.simulation().world().network.slow_down(other, 0);
  story.run_ms(20);
  EXPECT_EQ(replica_of(story, other).election_timeout_us(), 10 * kSecondUs);
  EXPECT_FALSE(step_until(
      story, [&] { return !follows(); }, 5 * kSecondUs));
  ASSERT_EQ(set_timing("300", "50"), "OK");
}

TEST_F(ScenarioMembershipOptionsTest, AllIsLoweredAtAFollowerWhileANodeIsDown) {
  ASSERT_EQ(set(leader, "write-quorum", "all"), "OK");
  story.node(other).crash();
  story.run_ms(1000);
  EXPECT_THAT(story.client(follower).ask({"SET", "k", "v"}), StartsWith("-NOREPLICAS"));
  ScenarioClient client = story.client(follower);
  client.send({"CONFIG", "SET", "write-quorum", "majority"});
  client.send({"SET", "k", "v"});
  client.send({"CONFIG", "SET", "write-quorum", "2"});
  client.send({"CONFIG", "SET", "max-clock-drift-ms", "400"});
  client.send({"CONFIG", "GET", "write-quorum"});
  for (const char* reply : {"OK", "OK", "OK", "OK", "[write-quorum 2]"})
    EXPECT_EQ(client.answer(), reply);
  story.node(other).restart_after(0);
  story.run_ms(2000);
  EXPECT_EQ(quorum_at(other), "[write-quorum 2]");
}

TEST_F(ScenarioMembershipOptionsTest, AForwardedWriteGoesByTheLeadersQuorumUnlessItHasItsOwn) {
  stick_disk(other, 1000);
  ScenarioClient client = story.client(follower), own = story.client(follower);
  client.send({"CONFIG", "SET", "write-quorum", "all"});
  EXPECT_EQ(client.ask({"SET", "k", "v"}), "OK");
  EXPECT_EQ(own.ask({"CLIENT", "QUORUM", "majority"}), "OK");
  EXPECT_EQ(own.ask({"SET", "own", "v"}, 50), "OK");
  EXPECT_EQ(client.answer(50), "silence");
  EXPECT_EQ(client.answer(), "OK");
}

TEST_F(ScenarioMembershipOptionsTest, AQuorumThatIsNeverCommittedIsNeitherUsedNorShown) {
  story.cut_off(leader);
  story.client(leader).send({"CONFIG", "SET", "write-quorum", "1"});
  EXPECT_EQ(story.client(leader).ask({"SET", "k", "v"}, 50), "silence");
  EXPECT_EQ(story.client(leader).ask({"CONFIG", "GET", "write-quorum"}, 50), "silence");
  story.run_ms(1000);
  EXPECT_EQ(quorum_at(leader), "[write-quorum majority]");
}

TEST_F(ScenarioMembershipOptionsTest, WhatCannotWorkIsRefusedWithItsCause) {
  for (const Endpoint at : {leader, follower}) {
    EXPECT_THAT(set(at, "write-quorum", "4"), HasSubstr("can never be reached by 3 voters"));
    EXPECT_THAT(set(at, "write-quorum", "own"), StartsWith("-ERR CONFIG SET failed"));
    EXPECT_THAT(set(at, "heartbeat-ms", "200"), HasSubstr("less than a third"));
    ScenarioClient client = story.client(at);
    EXPECT_THAT(client.ask({"CONFIG", "SET", "write-quorum", "1", "maxmemory", "1gb"}),
                HasSubstr("a command of its own"));
    EXPECT_EQ(client.ask({"CONFIG", "SET", "write-quorum", "majority", "maxmemory", "1gb"}), "OK");
    client.ask({"MULTI"});
    client.ask({"SET", "k", "v"});
    client.ask({"CONFIG", "SET", "write-quorum", "1"});
    EXPECT_THAT(client.ask({"EXEC"}), HasSubstr("outside of a transaction"));
    EXPECT_EQ(quorum_at(at), "[write-quorum majority]");
  }
  network_of(story).slow_down(leader, 20'000);
  story.run_ms(500);
  EXPECT_THAT(set(follower, "heartbeat-ms", "3"), "OK");
  EXPECT_THAT(set(follower, "election-timeout-ms", "10"), HasSubstr("a majority takes more"));
}

TEST_F(ScenarioMembershipOptionsTest, TheTimingChangesWithoutAnElection) {
  const storage::Term term = replica_of(story, leader).term();
  ASSERT_EQ(set_timing("6000", "1500"), "OK");
  story.run_ms(7000);
  ASSERT_EQ(set_timing("150", "20"), "OK");
  story.run_ms(2000);
  EXPECT_EQ(story.leader(), leader);
  EXPECT_EQ(replica_of(story, leader).term(), term);
}

TEST_F(ScenarioMembershipOptionsTest, ALongerTimeoutThatNoFollowerHasGivesNoLongerLease) {
  ASSERT_EQ(story.client(leader).ask({"SET", "k", "old"}), "OK");
  story.cut_off(leader);
  ASSERT_EQ(set_timing("3000", "50", 5), "silence");
  await_new_leader();
  ASSERT_EQ(story.client(story.leader()).ask({"SET", "k", "new"}), "OK");
  ASSERT_TRUE(story.node(leader).leads());
  EXPECT_EQ(story.client(leader).ask({"GET", "k"}, 100), "silence");
}

TEST_F(ScenarioMembershipOptionsTest, WritesAreMergedOnceThatIsTurnedOn) {
  ASSERT_EQ(
      story.client(follower).ask({"CONFIG", "SET", "write-quorum", "1", "divergence", "merge"}),
      "OK");
  story.run_ms(200);
  story.cut_off(leader);
  ASSERT_EQ(story.client(leader).ask({"SET", "k", "alone"}), "OK");
  await_new_leader();
  story.reconnect();
  story.run_ms(3000);
  EXPECT_EQ(story.client(follower).ask({"GET", "k"}), "alone");
  restore_quorum();
}

// The longer timeout keeps the old leader taking writes after merging has begun elsewhere.
TEST_F(ScenarioMembershipOptionsTest, AWriteThatWasMadeWithoutMergingIsNeverMerged) {
  story.cut_off(leader);
  ASSERT_EQ(set_timing("3000", "50", 5), "silence");
  await_new_leader();
  ASSERT_EQ(story.client(story.leader())
                .ask({"CONFIG", "SET", "write-quorum", "1", "divergence", "merge"}),
            "OK");
  story.run_ms(100);
  ScenarioClient writer = story.client(leader);
  ASSERT_EQ(writer.ask({"SET", "k", "never"}, 5), "silence");
  ASSERT_EQ(writer.ask({"SELECT", "0"}, 5), "silence");  // so that the write is not repeated
  story.reconnect();
  story.run_ms(5000);
  EXPECT_EQ(story.client(follower).ask({"GET", "k"}), "nil");
  restore_quorum();
}

}  // namespace
}  // namespace kvorum::simulation
