// Where scripts run, and what is left of them when the leader changes.
#include "server/commands/scripting/sha1.h"
#include "tests/unit/node/cluster_fixture.h"
#include "tests/unit/node/invalidations.h"

namespace kvorum::server {
namespace {

using testing::EndsWith;
using testing::StartsWith;

class ClusterScriptingTest : public ClusterFixture {
 protected:
  using Words = std::vector<std::string>;
  static constexpr char kCounts[] = "return redis.call('incr', 'n')";
  static constexpr char kLooks[] = "return redis.call('exists', 'n')";

  void SetUp() override {
    start(3, {{"segment-size", "64kb"}, {"backlog-size", "1mb"}});
    wait_until_settled();
    old_ = leader();
    std::vector<Member*> others = alive();
    std::erase(others, old_);
    asked_ = others[0];
    third_ = others[1];
    client_ = &connect(*asked_);
  }
  void wait_until_settled() {
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    run_ms(100);
  }
  // The asked node misses a record, so the third one is elected.
  void fail_over_to_third() {
    held.push_back({old_->id, asked_->id});
    ask(connect(*old_), {"SET", "missed", "1"});
    kill(*old_);
    held.clear();
    wait_until_settled();
    ASSERT_EQ(leader(), third_);
  }
  std::string pipeline(const std::vector<Words>& commands) {
    for (const Words& words : commands) client_->send(words);
    run_ms(100);
    return client_->take();
  }
  static Words load(std::string_view body) {
    return {"FUNCTION", "LOAD", "REPLACE",
            base::concat("#!lua name=l\nredis.register_function{function_name = 'f', "
                         "flags = {'no-writes'}, callback = function() ",
                         body, " end}")};
  }
  uint64_t run_by_leader() { return leader()->node->statistics().commands_for_other_nodes; }

  Member *old_ = nullptr, *asked_ = nullptr, *third_ = nullptr;
  TestClient* client_ = nullptr;
};

TEST_F(ClusterScriptingTest, ReadOnlyScriptsRunAtTheFollowerAndSeeTheNewestWrite) {
  ask(*client_, load(kLooks));
  const uint64_t before = run_by_leader();
  held = {{old_->id, asked_->id}};
  ask(connect(*old_), {"EVAL", kCounts, "0"});
  EXPECT_EQ(pipeline({{"FCALL", "f", "0"}}), "");
  held.clear();
  EXPECT_EQ(pipeline({{"EVAL_RO", kLooks, "0"},
                      {"EVAL", base::concat("#!lua flags=no-writes\n", kLooks), "0"}}),
            ":1\r\n:1\r\n:1\r\n");
  EXPECT_THAT(pipeline({{"MULTI"}, {"FCALL", "f", "0"}, {"EXEC"}}), EndsWith("*1\r\n:1\r\n"));
  EXPECT_EQ(run_by_leader(), before);
}

TEST_F(ClusterScriptingTest, UndeclaredExpiredKeySendsTheScriptToTheLeader) {
  ask(*client_, {"EVAL_RO", kLooks, "0"});
  for (const bool transaction : {false, true}) {
    ask(*client_, {"SET", "n", "1", "PX", "50"});
    TestClient& at_leader = connect(*old_);
    ask(at_leader, {"CLIENT", "PAUSE", "10000", "WRITE"});  // its ticks delete nothing
    run_ms(100);
    const uint64_t before = run_by_leader();
    EXPECT_EQ(ask(*client_, {"EVAL_RO", "return redis.call('exists', 'other')", "0"}), ":0\r\n");
    EXPECT_EQ(run_by_leader(), before);
    if (transaction) ask(*client_, {"MULTI"});
    EXPECT_EQ(pipeline({{"EVALSHA_RO", sha1_hex(kLooks), "0"}, {transaction ? "EXEC" : "PING"}}),
              transaction ? "+QUEUED\r\n*1\r\n:0\r\n" : ":0\r\n+PONG\r\n");
    EXPECT_GT(run_by_leader(), before);
    ask(at_leader, {"CLIENT", "UNPAUSE"});
  }
}

TEST_F(ClusterScriptingTest, EvalshaAfterEvalWorksWithTheNextLeader) {
  EXPECT_EQ(
      pipeline(
          {{"EVAL", kCounts, "0"}, {"EVALSHA", sha1_hex(kCounts), "0"}, {"EVAL", kLooks, "0"}}),
      ":1\r\n:2\r\n:1\r\n");
  fail_over_to_third();
  EXPECT_EQ(ask(*client_, {"EVALSHA", sha1_hex(kCounts), "0"}), ":3\r\n");
  EXPECT_THAT(pipeline({{"MULTI"}, {"EVALSHA", sha1_hex(kLooks), "0"}, {"EXEC"}}),
              EndsWith("*1\r\n:1\r\n"));
}

TEST_F(ClusterScriptingTest, RequestIdDoesNotTellEvalFromEvalsha) {
  const Words second = {"ONCE", "second", "EVALSHA", sha1_hex(kCounts), "0"};
  EXPECT_EQ(ask(*client_, {"ONCE", "first", "EVAL", kCounts, "0"}), ":1\r\n");
  fail_over_to_third();
  EXPECT_EQ(pipeline({second, second}), ":2\r\n:2\r\n");
  EXPECT_THAT(ask(*client_, {"ONCE", "first", "EVAL", kLooks, "0"}), StartsWith("-USEDID"));
}

TEST_F(ClusterScriptingTest, RollbackTakesAForwardedScriptBack) {
  ask(*client_, {"CLIENT", "ROLLBACK", "ON"});
  EXPECT_THAT(ask(*client_, {"EVAL", "redis.call('incr', 'n') error('x')", "0"}),
              StartsWith("-ERR user_script"));
  EXPECT_EQ(ask(*client_, {"EVAL", kCounts, "0"}), ":1\r\n");
}

TEST_F(ClusterScriptingTest, MinReplicasToWriteCountsFollowersInReach) {
  set(*old_, "min-replicas-to-write", "2");
  EXPECT_EQ(ask(*client_, {"EVAL", kCounts, "0"}), ":1\r\n");
  kill(*third_);
  run_ms(1000);
  EXPECT_THAT(ask(*client_, {"EVAL", kCounts, "0"}), StartsWith("-NOREPLICAS"));
  EXPECT_THAT(ask(*client_, {"INCR", "n"}), StartsWith("-NOREPLICAS"));
}

TEST_F(ClusterScriptingTest, NextLeaderHasLoadedScriptsAndFunctions) {
  pipeline({{"SCRIPT", "LOAD", kCounts}, load("return 7")});
  fail_over_to_third();
  EXPECT_EQ(ask(connect(*third_), {"EVALSHA", sha1_hex(kCounts), "0"}), ":1\r\n");
  EXPECT_EQ(ask(connect(*third_), {"FCALL", "f", "0"}), ":7\r\n");
}

TEST_F(ClusterScriptingTest, FlushEmptiesEveryCacheButSparesWhatComesAfterIt) {
  for (Member* member : alive()) ask(connect(*member), {"EVAL_RO", kLooks, "0"});
  EXPECT_EQ(pipeline({{"SCRIPT", "FLUSH"},
                      {"EVAL", kCounts, "0"},
                      {"EVALSHA", sha1_hex(kLooks), "0"},
                      {"SCRIPT", "EXISTS", sha1_hex(kCounts)}}),
            "+OK\r\n:1\r\n-NOSCRIPT No matching script. Please use EVAL.\r\n*1\r\n:1\r\n");
  EXPECT_EQ(ask(connect(*third_), {"SCRIPT", "EXISTS", sha1_hex(kLooks)}), "*1\r\n:0\r\n");
}

TEST_F(ClusterScriptingTest, InvalidFlushNeitherEmptiesTheCacheNorHidesTheNextFlush) {
  const Words exists = {"SCRIPT", "EXISTS", sha1_hex(kLooks)};
  ask(*client_, {"EVAL_RO", kLooks, "0"});
  EXPECT_THAT(ask(*client_, {"SCRIPT", "FLUSH", "now"}), StartsWith("-ERR"));
  EXPECT_EQ(ask(*client_, exists), "*1\r\n:1\r\n");
  ask(*client_, {"EVAL_RO", kLooks, "0"});
  ask(connect(*old_), {"SCRIPT", "FLUSH"});
  run_ms(100);
  EXPECT_EQ(ask(*client_, exists), "*1\r\n:0\r\n");
}

TEST_F(ClusterScriptingTest, TwoFlushesInATransactionSpareWhatComesAfterIt) {
  pipeline({{"MULTI"}, {"SCRIPT", "FLUSH"}, {"SCRIPT", "FLUSH"}, {"EXEC"}, {"EVAL", kCounts, "0"}});
  fail_over_to_third();
  EXPECT_EQ(ask(*client_, {"EVALSHA", sha1_hex(kCounts), "0"}), ":2\r\n");
}

TEST_F(ClusterScriptingTest, DeposedLeaderForgetsAFunctionThatWasNotCommitted) {
  ask(*client_, load("return 1"));
  held = {{old_->id, asked_->id}, {old_->id, third_->id}};
  TestClient &loader = connect(*old_), &caller = connect(*old_);
  loader.send(load("return 2"));
  loader.send({"SELECT", "0"});  // so that it is not repeated at the next leader
  caller.send({"FCALL", "f", "0"});
  run_ms(20);
  EXPECT_EQ(loader.take() + caller.take(), "");
  isolate(*old_);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != old_; }));
  heal();
  wait_until_settled();
  EXPECT_EQ(ask(connect(*old_), {"FCALL", "f", "0"}), ":1\r\n");
}

TEST_F(ClusterScriptingTest, OnlyScriptsWithoutEffectAreSentAgain) {
  TestClient &publisher = connect(*asked_), &reader = connect(*asked_);
  held = {{old_->id, asked_->id}};
  client_->send({"EVAL", kCounts, "0"});
  publisher.send({"EVAL", "return redis.call('publish', 'c', 'm')", "0"});
  reader.send({"EVAL", "return redis.call('get', 'n')", "0"});
  run_ms(20);
  fail_over_to_third();
  EXPECT_EQ(client_->take(), ":1\r\n");
  EXPECT_EQ(publisher.take(), ":0\r\n");
  EXPECT_EQ(asked_->node->statistics().replies_from_log, 2u);
  EXPECT_EQ(reader.take(), "$1\r\n1\r\n");
}

TEST_F(ClusterScriptingTest, WritesOfAScriptNeedTheWriteQuorum) {
  ASSERT_EQ(ask(*client_, {"CLIENT", "QUORUM", "all"}), "+OK\r\n");
  kill(*third_);
  run_ms(1000);
  EXPECT_THAT(ask(*client_, {"EVAL", kCounts, "0"}), StartsWith("-NOREPLICAS"));
  EXPECT_EQ(ask(*client_, {"EVAL", kLooks, "0"}), ":0\r\n");
}

TEST_F(ClusterScriptingTest, ScriptThatTheLeaderHasDroppedIsSentAgain) {
  set(*old_, "script-cache-size", "0");  // only the newest stays
  const Words by_sha = {"EVALSHA", sha1_hex(kCounts), "0"};
  pipeline({{"EVAL", kCounts, "0"}, by_sha});
  ask(connect(*old_), {"EVAL", kLooks, "0"});
  EXPECT_THAT(pipeline({{"MULTI"}, by_sha, by_sha, {"EXEC"}}), EndsWith(":3\r\n:4\r\n"));
  ask(connect(*old_), {"EVAL", kLooks, "0"});
  EXPECT_THAT(ask(*client_, by_sha), StartsWith("-NOSCRIPT"));
  EXPECT_EQ(ask(*client_, by_sha), ":5\r\n");
}

TEST_F(ClusterScriptingTest, ScriptThatWasOutForLongIsNotSentAgain) {
  TestClient& plain = connect(*asked_);
  pause_node(*old_, 60000);
  client_->send({"EVAL", kCounts, "0"});
  plain.send({"INCR", "n"});
  run_ms(5000);
  kill(*old_);
  wait_until_settled();
  EXPECT_THAT(client_->take(), EndsWith("long script was running; it has had no effect\r\n"));
  EXPECT_EQ(plain.take(), ":1\r\n");
}

TEST_F(ClusterScriptingTest, BusyFollowerEmptiesTheCachesOfItsClients) {
  pipeline({{"HELLO", "3"}, {"CLIENT", "TRACKING", "ON"}, {"GET", "n"}});
  set(*asked_, "busy-reply-threshold", "1");
  std::string told;
  asked_->host.while_busy = [&] { told = client_->session().output.sendable(); };
  ask(connect(*asked_), {"EVAL_RO", "for i = 1, 1e6 do end", "0"});
  EXPECT_EQ(told, kInvalidateAll);
}

TEST_F(ClusterScriptingTest, ReadingScriptThatMovedToTheLeaderIsNeverInDoubt) {
  ask(*client_, {"SET", "n", "1", "PX", "50"});
  pause_node(*old_, 10000, ClientPause::Mode::kAll);
  run_ms(100);
  ASSERT_EQ(pipeline({{"EVAL", base::concat("#!lua flags=no-writes\n", kLooks), "0"}}), "");
  isolate(*asked_);
  run_ms(2000);
  EXPECT_THAT(client_->take(), StartsWith("-CLUSTERDOWN"));
}

TEST_F(ClusterScriptingTest, InstalledSnapshotBringsScriptsAndFunctions) {
  ask(*client_, load("return 1"));
  ASSERT_EQ(ask(*client_, {"FCALL", "f", "0"}), ":1\r\n");
  const storage::Keyspace* before = &asked_->node->keyspace();
  isolate(*asked_);
  TestClient& writer = connect(*old_);
  ask(writer, load("return 2"));
  ask(writer, {"SCRIPT", "LOAD", "return 3"});
  for (int i = 0; i < 8; ++i) ask(writer, {"SET", "filler", std::string(200'000, 'x')});
  run_ms(1000);
  set(*old_, "snapshot-wal-size", "64kb");  // the log is not kept for one so far behind
  run_ms(100);
  heal();
  ASSERT_TRUE(wait_for([&] { return &asked_->node->keyspace() != before; }));
  wait_until_settled();
  const uint64_t forwarded = run_by_leader();
  EXPECT_EQ(pipeline({{"FCALL", "f", "0"}, {"EVALSHA_RO", sha1_hex("return 3"), "0"}}),
            ":2\r\n:3\r\n");
  EXPECT_EQ(run_by_leader(), forwarded);
}

TEST_F(ClusterScriptingTest, AReadOnlyFollowerQueuesScriptsThatOnlyRead) {
  ask(*client_, load("return 7"));
  set(*asked_, "follower-writes", "readonly");
  EXPECT_THAT(pipeline({{"MULTI"}, {"FCALL", "f", "0"}, {"EXEC"}}), EndsWith("*1\r\n:7\r\n"));
  EXPECT_THAT(pipeline({{"MULTI"}, {"EVAL", kCounts, "0"}}), StartsWith("+OK\r\n-READONLY"));
}

TEST_F(ClusterScriptingTest, AReadOnlyFollowerWaitsForAFunctionThatWasJustLoaded) {
  set(*asked_, "follower-writes", "readonly");
  held.push_back({old_->id, asked_->id});
  ask(connect(*old_), load("return 7"));
  EXPECT_EQ(pipeline({{"FCALL", "f", "0"}}), "");
  heal();
  EXPECT_EQ(pipeline({}), ":7\r\n");
}

TEST_F(ClusterScriptingTest, AReadOnlyFollowerAsksForAScriptThatItDoesNotKnow) {
  set(*asked_, "follower-writes", "readonly");
  EXPECT_THAT(ask(*client_, {"EVALSHA", sha1_hex(kCounts), "0"}), StartsWith("-NOSCRIPT"));
  ask(connect(*old_), {"SCRIPT", "LOAD", kCounts});
  EXPECT_THAT(ask(*client_, {"EVALSHA", sha1_hex(kCounts), "0"}), StartsWith("-READONLY"));
}

}  // namespace
}  // namespace kvorum::server
