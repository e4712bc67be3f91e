// The leader's network is gone for a moment. Its own clients wait, and get no error.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

class ScenarioGapTest : public testing::Test {
 protected:
  void SetUp() override {
    story.elect();
    old = story.leader();
    story.run_ms(500);
  }
  // A client of the leader, whose replies go to `replies`; of an error, only the code.
  ScenarioClient connect() {
    ScenarioClient client = story.client(old);
    client.listen([this](const std::string& reply) {
      replies += reply.substr(0, reply.starts_with('-') ? reply.find(' ') : reply.size()) + ";";
    });
    return client;
  }
  static void send(ScenarioClient& client, const std::string& commands) {
    for (const auto each : absl::StrSplit(commands, ';')) client.send(absl::StrSplit(each, ' '));
  }
  // Another node is elected, and sets `n` to 10 before the old leader is back.
  void replace_leader() {
    ASSERT_TRUE(step_until(
        story, [&] { return story.leader() != 0 && story.leader() != old; }, 2 * kSecondUs));
    EXPECT_EQ(story.client(story.leader()).ask({"SET", "n", "10"}), "OK");
  }
  std::string end_gap() {
    story.reconnect();
    story.run_ms(1000);
    story.expect_recovery();
    return replies;
  }
  std::string replies_to(const std::string& commands, const std::string& at_follower = "PING") {
    ScenarioClient client = connect();
    if (watch_first) {
      send(client, "WATCH n");
      story.run_ms(10);
    }
    story.cut_off(old);
    send(client, commands);
    replace_leader();
    send(client, at_follower);
    return end_gap();
  }

  Scenario story{3};
  Endpoint old = 0;
  bool watch_first = false;  // replies_to() watches `n` before the leader is cut off
  std::string replies;
};

TEST_F(ScenarioGapTest, APipelineRunsOnceAndInOrderAtTheNextLeader) {
  EXPECT_EQ(replies_to("INCR n;GET n;PING;NOSUCH;INCR n;GET other", "INCR n"),
            "11;11;PONG;-ERR;12;nil;13;");
}

TEST_F(ScenarioGapTest, TransactionsAndScriptsAreRepeated) {
  EXPECT_EQ(
      replies_to("MULTI;INCR n;INCR n;EXEC;EVAL return(redis.call('incr',KEYS[1])) 1 n;MULTI;GET n",
                 "EXEC"),
      "OK;QUEUED;QUEUED;[11 12];13;OK;QUEUED;[13];");
}

TEST_F(ScenarioGapTest, ATransactionIsRepeatedIfItsWatchHolds) {
  EXPECT_EQ(replies_to("WATCH m;MULTI;INCR n;EXEC"), "OK;OK;QUEUED;[11];PONG;");
}

TEST_F(ScenarioGapTest, ATransactionIsRepeatedWithItsWatch) {
  watch_first = true;
  EXPECT_EQ(replies_to("MULTI;SET n 1;EXEC", "GET n"), "OK;OK;QUEUED;nil;10;");
}

TEST_F(ScenarioGapTest, AnUnconfirmedWatchIsRepeatedToo) {
  EXPECT_EQ(replies_to("WATCH n;MULTI;INCR n;EXEC", "GET n"), "OK;OK;QUEUED;[11];11;");
}

TEST_F(ScenarioGapTest, ACommandIsNotRepeatedInAnotherDatabase) {
  EXPECT_EQ(replies_to("INCR n;SELECT 1;INCR n"), "-TRYAGAIN;OK;-TRYAGAIN;PONG;");
}

TEST_F(ScenarioGapTest, NoWriteSucceedsBehindALostOneThatHadNoReply) {
  EXPECT_EQ(replies_to("CLIENT REPLY OFF;INCR m;CLIENT REPLY ON;INCR n"), "OK;-TRYAGAIN;PONG;");
}

TEST_F(ScenarioGapTest, ATransactionWithARequestIdIsNotToldThatItFailed) {
  watch_first = true;
  EXPECT_EQ(replies_to("MULTI;ONCE id;INCR n;EXEC"), "OK;OK;QUEUED;QUEUED;-TRYAGAIN;PONG;");
}

TEST_F(ScenarioGapTest, AReadWithoutALeaseIsAnsweredByTheNextLeader) {
  EXPECT_EQ(replies_to("GET n;INCR m;GET n"), "10;1;10;PONG;");
}

TEST_F(ScenarioGapTest, TheCommitOfALaterWriteConfirmsARead) {
  ScenarioClient client = connect();
  for (int n = 0; n < 2; ++n) network_of(story).block(story.follower(n), old);
  send(client, "GET m;INCR m");
  story.run_ms(20);
  story.cut_off(old);
  send(client, "INCR m");
  replace_leader();
  EXPECT_EQ(end_gap(), "nil;1;2;");
}

TEST_F(ScenarioGapTest, NoWriteSucceedsBehindALostOneThatChangedNothing) {
  ScenarioClient other = story.client(old), client = connect();
  story.cut_off(old);
  EXPECT_EQ(other.ask({"SADD", "s", "x"}, 10), "silence");
  send(client, "CLIENT REPLY SKIP;SADD s x;INCR n");
  replace_leader();
  EXPECT_EQ(end_gap(), "-TRYAGAIN;");
}

TEST_F(ScenarioGapTest, NoWriteSucceedsBehindARefusedOneThatChangedNothing) {
  ScenarioClient other = story.client(old), client = connect();
  story.cut_off(old);
  EXPECT_EQ(other.ask({"SADD", "s", "x"}, 10), "silence");
  send(client, "SADD s x;SELECT 0;INCR n");
  replace_leader();
  EXPECT_EQ(end_gap(), "-TRYAGAIN;OK;-TRYAGAIN;");
}

TEST_F(ScenarioGapTest, NothingIsRepeatedBehindAWriteThatWasAnsweredEarly) {
  EXPECT_EQ(replies_to("CLIENT QUORUM 1;SET b 1;SETNX b 2"), "OK;OK;-TRYAGAIN;PONG;");
}

TEST_F(ScenarioGapTest, NothingRunsForAClientWhoseHangUpIsNotReadYet) {
  static_cast<SimulatedHost&>(story.node(old).node()->host()).clients_have_hung_up = true;
  EXPECT_TRUE(replies_to("INCR n", "INCR n").starts_with("-TRYAGAIN;"));
  EXPECT_EQ(story.client(old).ask({"GET", "n"}), "10");
}

TEST_F(ScenarioGapTest, NoMoreIsKeptThanAFollowerWouldQueue) {
  ScenarioClient client = connect();
  story.cut_off(old);
  for (int n = 0; n < 9; ++n) client.send({"SET", "long", std::string(1 << 20, 'x')});
  replace_leader();
  std::string expected;
  for (int n = 0; n < 9; ++n) expected += "-TRYAGAIN;";
  EXPECT_EQ(end_gap(), expected);
}

TEST_F(ScenarioGapTest, NoLengthOfAShortGapGivesAnError) {
  int written = 0;
  for (int gap_ms = 200; gap_ms <= 700; gap_ms += 50) {
    old = story.leader();
    ScenarioClient client = connect();
    std::string expected = replies;
    for (int ms = -20; ms < gap_ms + 100; ms += 10) {
      if (ms == 0) story.cut_off(old);
      if (ms == gap_ms) story.reconnect();
      send(client, "INCR m;GET m");
      ++written;
      expected += std::to_string(written) + ";" + std::to_string(written) + ";";
      story.run_ms(10);
    }
    story.run_ms(2000);
    ASSERT_EQ(replies, expected) << gap_ms;
  }
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
