// Replies and messages that are lost with the leader, and taken from the log.
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/log/recorded_replies.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::AllOf;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class ClusterRecordedOutputTest : public ClusterFixture {
 protected:
  using Pipeline = std::vector<std::vector<std::string>>;

  void SetUp() override {
    start(nodes_);
    find_roles();
  }
  void find_roles() {
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(20);
    old_ = leader();
    asked_ = &follower();
    client_ = &connect(*asked_);
  }
  // The leader executes it and commits it with the third node; the client's node hears nothing.
  void send_unheard(const Pipeline& pipeline) {
    held.push_back({old_->id, asked_->id});
    for (const auto& words : pipeline) client_->send(words);
    run_ms(20);
  }
  std::string replies_after_failover(const Pipeline& pipeline) {
    send_unheard(pipeline);
    kill(*old_);
    run_ms(2000);
    return client_->take();
  }
  TestClient& subscriber(Member& at) {
    TestClient& client = connect(at);
    ask(client, {"SUBSCRIBE", "c"});
    run_ms(20);
    return client;
  }
  void publish_in_a_record(const std::string& text) {
    const std::string script = "redis.call('PUBLISH', 'c', ARGV[1]) return redis.call('INCR', 'n')";
    ASSERT_THAT(ask(connect(*old_), {"EVAL", script, "0", text}), StartsWith(":"));
  }
  static std::string message(std::string_view letter) {
    return base::concat("*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n", letter, "\r\n");
  }
  std::string newest_record() {
    const storage::Lsn last = old_->node->log().last().lsn;
    std::string bytes;
    old_->node->log().recent().for_each(storage::Lsn{last.value() - 1}, last,
                                        [&](const auto& record) {
                                          bytes = record.bytes;
                                          return true;
                                        });
    return bytes;
  }

  const Pipeline publishing_ = {
      {"MULTI"}, {"PUBLISH", "c", "a"}, {"PUBLISH", "c", "b"}, {"INCR", "n"}, {"EXEC"}};
  uint16_t nodes_ = 3;
  Member *old_ = nullptr, *asked_ = nullptr;
  TestClient* client_ = nullptr;
};

TEST_F(ClusterRecordedOutputTest, APipelineGetsAllItsReplies) {
  EXPECT_EQ(
      replies_after_failover({{"INCR", "n"},
                              {"GET", "n"},
                              {"SETNX", "n", "9"},
                              {"INCRBY", "n", "x"},
                              {"INCR", "n"},
                              {"GET", "n"}}),
      ":1\r\n$1\r\n1\r\n:0\r\n-ERR value is not an integer or out of range\r\n:2\r\n$1\r\n2\r\n");
  EXPECT_THAT(ask(*client_, {"INFO", "stats"}), HasSubstr("replies_from_log:5\r\n"));
}

TEST_F(ClusterRecordedOutputTest, LongRepliesAreLeftOut) {
  ask(*client_, {"SET", "read", std::string(ReplyRecorder::kMaxEarlierBytes, 'v')});
  ask(*client_, {"SET", "taken", std::string(ReplyRecorder::kMaxOwnBytes, 'v')});
  EXPECT_THAT(
      replies_after_failover({{"INCR", "n"}, {"GET", "read"}, {"GETDEL", "taken"}, {"INCR", "n"}}),
      testing::MatchesRegex(":1\r\n-TRYAGAIN[^\n]*\n-TIMEOUT[^\n]*\n:2\r\n"));
}

TEST_F(ClusterRecordedOutputTest, ACommitDoesNotProveAQuorumOfAll) {
  ask(*client_, {"CLIENT", "QUORUM", "all"});
  EXPECT_THAT(replies_after_failover({{"INCR", "n"}}), StartsWith("-TIMEOUT"));
}

TEST_F(ClusterRecordedOutputTest, AWatchThatWasAnsweredFromTheLogHolds) {
  EXPECT_EQ(replies_after_failover({{"WATCH", "w"}, {"INCR", "n"}}), "+OK\r\n:1\r\n");
  ask(*client_, {"MULTI"});
  ask(*client_, {"INCR", "w"});
  EXPECT_EQ(ask(*client_, {"EXEC"}), "*1\r\n:1\r\n");
}

TEST_F(ClusterRecordedOutputTest, ATransactionFromTheLogSelectsItsDatabase) {
  EXPECT_THAT(
      replies_after_failover({{"MULTI"}, {"SELECT", "3"}, {"INCR", "n"}, {"EXEC"}, {"INCR", "n"}}),
      EndsWith("*2\r\n+OK\r\n:1\r\n:2\r\n"));
}

TEST_F(ClusterRecordedOutputTest, RepliesThatTheFollowerHasAreNotRecorded) {
  ask(*client_, {"EVAL", "return 'relayed'", "0"});
  send_unheard({{"EVAL", "return 'unheard'", "0"}, {"INCR", "n"}});
  EXPECT_THAT(newest_record(), HasSubstr("unheard"));
  EXPECT_THAT(newest_record(), Not(HasSubstr("relayed")));
}

TEST_F(ClusterRecordedOutputTest, AReplyFromBeforeAnUndoIsNotRecorded) {
  ReplyRecorder recorder(old_->node->log());
  recorder.command_begins(1, 1);
  recorder.keep("+before\r\n");
  isolate(*old_);
  old_->host.disk.set_capacity(old_->host.disk.used_bytes());
  // More than the room by which the log's file has grown ahead.
  connect(*old_).send({"SET", "k", std::string(400'000, 'x')});
  ASSERT_TRUE(wait_for([&] { return old_->node->log().undone_records() > 0; }));
  recorder.command_begins(2, 1);
  recorder.keep("+after\r\n");
  recorder.command_begins(3, 1);
  EXPECT_THAT(recorder.take_with(":1\r\n", ReplyRecorder::kMaxOwnBytes),
              AllOf(HasSubstr("after"), Not(HasSubstr("before"))));
}

TEST_F(ClusterRecordedOutputTest, TheConfigurationIsNotRecorded) {
  send_unheard({{"MULTI"}, {"CONFIG", "GET", "requirepass"}, {"INCR", "counter"}, {"EXEC"}});
  EXPECT_THAT(newest_record(), HasSubstr("counter"));
  EXPECT_THAT(newest_record(), Not(HasSubstr("requirepass")));
}

TEST_F(ClusterRecordedOutputTest, MessagesArriveOnceWhetherTheLeaderHasSentThemOrNot) {
  std::vector<TestClient*> subscribers;
  for (Member* member : alive()) {
    if (member != old_) subscribers.push_back(&subscriber(*member));
  }
  EXPECT_THAT(replies_after_failover(publishing_), EndsWith(":1\r\n"));
  for (TestClient* each : subscribers) EXPECT_EQ(each->take(), message("a") + message("b"));
}

TEST_F(ClusterRecordedOutputTest, ALateCopyOfAMessageIsDropped) {
  TestClient &here = subscriber(*asked_), &there = subscriber(*old_);
  send_unheard(publishing_);
  for (Member* member : alive()) held.push_back({old_->id, member->id});
  ASSERT_TRUE(wait_for([&] { return !here.output().empty(); }));
  heal();
  run_ms(1000);
  EXPECT_EQ(here.take(), message("a") + message("b"));
  EXPECT_EQ(there.take(), message("a") + message("b"));
}

TEST_F(ClusterRecordedOutputTest, AClientThatSubscribesLaterGetsNoMessageFromTheLog) {
  TestClient &late = connect(*asked_), &early = subscriber(*asked_);
  send_unheard(publishing_);
  late.send({"SUBSCRIBE", "c"});
  replies_after_failover({});
  EXPECT_EQ(early.take(), message("a") + message("b"));
  EXPECT_EQ(late.take(), "*3\r\n$9\r\nsubscribe\r\n$1\r\nc\r\n:1\r\n");
}

TEST_F(ClusterRecordedOutputTest, ANodeThatALostLeaderHasLeftBehindDisconnectsItsSubscribers) {
  TestClient& listener = subscriber(*asked_);
  isolate(*asked_);
  for (int i = 0; i < 20; ++i) publish_in_a_record(std::string(1'000'000, 'm'));
  kill(*old_);  // or it would send them again
  heal();
  run_ms(3000);
  EXPECT_TRUE(listener.closed());
  EXPECT_EQ(listener.take(), "");
}

TEST_F(ClusterRecordedOutputTest, AMessageOfMoreThanOneMiBIsSentButNotRecorded) {
  TestClient& listener = subscriber(*asked_);
  publish_in_a_record(std::string(1 << 20, 'm'));
  run_ms(20);
  EXPECT_LT(newest_record().size(), 1000u);
  EXPECT_EQ(listener.take().size() >> 20, 1u);
}

TEST_F(ClusterRecordedOutputTest, OnlyThoseWhoLackAnOmittedMessageAreDisconnected) {
  const std::string script =
      "redis.call('PUBLISH', 'c', 'a') redis.call('PUBLISH', 'c', 'b' .. string.rep('m', 1048576)) "
      "return redis.call('INCR', 'n')";
  TestClient &missing = subscriber(*asked_), &late = connect(*asked_);
  TestClient* complete = nullptr;
  for (Member* member : alive()) {
    if (member != old_ && member != asked_) complete = &subscriber(*member);
  }
  ASSERT_NE(complete, nullptr);
  send_unheard({{"EVAL", script, "0"}});
  late.send({"SUBSCRIBE", "c"});
  EXPECT_EQ(replies_after_failover({}), ":1\r\n");
  EXPECT_TRUE(missing.closed());
  EXPECT_FALSE(late.closed());
  EXPECT_FALSE(complete->closed());
  EXPECT_EQ(complete->take().size() >> 20, 1u);
}

TEST_F(ClusterRecordedOutputTest, OmittedMessagesOfALivingLeaderDisconnectNobody) {
  TestClient& listener = subscriber(*asked_);
  const std::string script =
      "for i = 1, 5 do redis.call('PUBLISH', 'c', string.rep('m', 700000)) end "
      "return redis.call('INCR', 'n')";
  client_->send({"EVAL", script, "0"});
  run_ms(2000);
  publish_in_a_record("z");
  run_ms(20);
  EXPECT_FALSE(listener.closed());
  EXPECT_EQ(listener.take().size() / 700'000, 5u);
}

TEST_F(ClusterRecordedOutputTest, MessagesThatANodeCannotKeepAreNotLostSilently) {
  const std::string script =
      "redis.call('PUBLISH', 'c', string.rep('m', 1000000)) return redis.call('INCR', 'n')";
  TestClient& listener = subscriber(*asked_);
  held.push_back({old_->id, asked_->id});
  for (int i = 0; i < 20; ++i) connect(*old_).send({"EVAL", script, "0"});
  replies_after_failover({});
  ASSERT_EQ(ask(*client_, {"GET", "n"}), "$2\r\n20\r\n");
  const size_t received = listener.take().size() / 1'000'000;
  EXPECT_TRUE(listener.closed() || received == 20) << received;
}

TEST_F(ClusterRecordedOutputTest, ATransactionThatOnlyPublishesIsNotSentAgain) {
  TestClient& listener = subscriber(*asked_);
  EXPECT_THAT(replies_after_failover({{"MULTI"}, {"PUBLISH", "c", "a"}, {"DEL", "none"}, {"EXEC"}}),
              EndsWith(":0\r\n"));
  EXPECT_EQ(listener.take(), message("a"));
  EXPECT_EQ(asked_->node->statistics().replies_from_log, 1u);
}

TEST_F(ClusterRecordedOutputTest, AnUncommittedTransactionThatPublishesIsSentAgain) {
  TestClient& listener = subscriber(*asked_);
  for (Member* member : alive()) held.push_back({old_->id, member->id});
  EXPECT_THAT(replies_after_failover(publishing_), EndsWith(":1\r\n"));
  EXPECT_EQ(listener.take(), message("a") + message("b"));
  EXPECT_EQ(asked_->node->statistics().replies_from_log, 0u);
}

TEST_F(ClusterRecordedOutputTest, ATransactionPublishesOnceThoughOnlyTheLeaderKnowsThatItReads) {
  const std::string script = "#!lua flags=no-writes\nreturn 1";
  ask(connect(*old_), {"EVAL", script, "0"});
  TestClient& listener = subscriber(*old_);
  send_unheard({{"MULTI"},
                {"EVALSHA", old_->node->scripts().sha_of(script), "0"},
                {"PUBLISH", "c", "a"},
                {"EXEC"}});
  cut(old_->id, asked_->id);
  heal();
  run_ms(500);
  EXPECT_THAT(client_->take(), EndsWith("*2\r\n:1\r\n:1\r\n"));
  EXPECT_EQ(listener.take(), message("a"));
}

TEST_F(ClusterRecordedOutputTest, PingDoesNotPutATransactionInDoubt) {
  EXPECT_THAT(replies_after_failover({{"MULTI"}, {"PING"}, {"INCR", "n"}, {"EXEC"}}),
              EndsWith("+PONG\r\n:1\r\n"));
}

class FiveNodesRecordedOutputTest : public ClusterRecordedOutputTest {
 protected:
  FiveNodesRecordedOutputTest() { nodes_ = 5; }

  // Its node is cut off, and the leader dies before it has left that node behind.
  TestClient& subscriber_that_misses_a_record() {
    std::vector<Member*> others = alive();
    std::erase_if(others, [&](Member* each) { return each == old_ || each == asked_; });
    TestClient& listener = subscriber(*others.front());
    isolate(*others.front());
    EXPECT_THAT(replies_after_failover(publishing_), EndsWith(":1\r\n"));
    return listener;
  }
};

TEST_F(FiveNodesRecordedOutputTest, ARecordedMessageNeverFollowsThoseOfTheNextLeader) {
  TestClient& listener = subscriber_that_misses_a_record();
  ask(*client_, {"PUBLISH", "c", "z"});
  heal();
  run_ms(3000);
  const std::string heard = listener.take();
  if (listener.closed()) {
    EXPECT_THAT(heard, Not(HasSubstr(message("a"))));
  } else {
    EXPECT_EQ(heard, message("a") + message("b") + message("z"));
  }
}

TEST_F(FiveNodesRecordedOutputTest, ASnapshotInPlaceOfALostLeadersRecordDisconnects) {
  for (Member* member : alive()) kill(*member);
  members.clear();
  start(nodes_, {{"snapshot-wal-size", "1mb"}, {"segment-size", "64kb"}, {"backlog-size", "1mb"}});
  find_roles();
  TestClient& listener = subscriber_that_misses_a_record();
  for (int i = 0; i < 400; ++i) ask(*client_, {"SET", "k", std::string(16'000, 'v')});
  heal();
  run_ms(3000);
  EXPECT_TRUE(listener.closed());
  EXPECT_EQ(listener.take(), "");
}

TEST_F(FiveNodesRecordedOutputTest, APopIsAnsweredThoughItsQuorumHasOutgrownTheMajority) {
  ask(*client_, {"CLIENT", "QUORUM", "3"});
  client_->send({"BLPOP", "q", "0"});
  run_ms(20);
  for (Member* member : alive()) {
    if (member == old_ || member == asked_ || alive().size() == 3) continue;
    ASSERT_EQ(ask(connect(*old_), {"MEMBER", "REMOVE", std::to_string(member->id.value())}),
              "+OK\r\n");
    kill(*member);
  }
  connect(*old_).send({"RPUSH", "q", "job"});
  EXPECT_EQ(replies_after_failover({}), "*2\r\n$1\r\nq\r\n$3\r\njob\r\n");
}

}  // namespace
}  // namespace kvorum::server
