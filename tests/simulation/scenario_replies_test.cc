// What replies, errors and messages show, above all of records that are not committed, or are lost.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/engine/keys/eviction.h"
#include "storage/log/wal.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using testing::StartsWith;

class ScenarioRepliesTest : public testing::Test {
 protected:
  void SetUp() override {
    story.elect();
    leader = story.leader();
    follower = story.follower();
    story.run_ms(200);
  }
  void TearDown() override { story.expect_recovery(); }

  void commit(std::initializer_list<std::string_view> words) {
    EXPECT_EQ(story.client(leader).ask(words), "OK");
    story.run_ms(200);
  }
  void write_in_vain(std::initializer_list<std::string_view> words) {
    story.cut_off(leader);
    ScenarioClient writer = story.client(leader);
    EXPECT_EQ(writer.ask(words, 5), "silence");
    writer.send({"SELECT", "0"});  // so that the write is not repeated at the next leader
  }
  // Soon enough for the old leader to learn the fate of its records before it assumes an outage.
  void replace_leader() {
    ASSERT_TRUE(step_until(
        story, [&] { return story.leader() != 0 && story.leader() != leader; }, 5 * kSecondUs));
    story.run_ms(20);
    story.reconnect();
  }
  void delay_commits(int64_t ms) {
    for (const auto& node : story.simulation().nodes()) {
      node->stick_disk(story.simulation().world().now_us() + 1000 * ms);
    }
  }

  Scenario story{3};
  Endpoint leader = 0, follower = 0;
};

constexpr std::string_view kPublishValue =
    "return redis.call('publish', 'c', redis.call('get', 'k'))";

TEST_F(ScenarioRepliesTest, LostValueIsNotPublished) {
  ScenarioClient subscriber = subscriber_at(story, leader, "c");
  write_in_vain({"SET", "k", "never"});
  EXPECT_EQ(story.client(leader).ask({"EVAL", kPublishValue, "0"}, 5), "silence");
  replace_leader();
  EXPECT_EQ(subscriber.answer(), "silence");
}

TEST_F(ScenarioRepliesTest, MessageReachesOtherNodesAfterTheCommitOfWhatWasRead) {
  ScenarioClient subscriber = subscriber_at(story, follower, "c");
  delay_commits(250);
  story.client(leader).send({"SET", "k", "late"});
  story.client(leader).send({"EVAL", std::string(kPublishValue), "0"});
  EXPECT_EQ(subscriber.answer(150), "silence");
  EXPECT_EQ(subscriber.answer(), "[message c late]");
}

TEST_F(ScenarioRepliesTest, LostDeleteCausesNoKeymiss) {
  commit({"SET", "k", "v"});
  commit({"CONFIG", "SET", "notify-keyspace-events", "Em"});
  ScenarioClient subscriber = subscriber_at(story, leader, "__keyevent@0__:keymiss");
  write_in_vain({"DEL", "k"});
  EXPECT_EQ(story.client(leader).ask({"GET", "k"}, 5), "silence");
  replace_leader();
  EXPECT_EQ(subscriber.answer(), "silence");
}

// The others may have elected a leader by now, which may have changed the key.
TEST_F(ScenarioRepliesTest, WatchedExecNeedsConfirmedLeadership) {
  story.run_ms(200);
  ScenarioClient subscriber = subscriber_at(story, leader, "c"), client = story.client(leader);
  EXPECT_EQ(client.ask({"WATCH", "k"}), "OK");
  client.ask({"MULTI"});
  client.ask({"PUBLISH", "c", "m"});
  story.cut_off(leader);
  client.send({"EXEC"});
  replace_leader();
  EXPECT_THAT(client.answer(), StartsWith("-TIMEOUT"));
  EXPECT_EQ(subscriber.answer(), "silence");
}

TEST_F(ScenarioRepliesTest, WatchedExecPublishesOnceWithoutLeases) {
  ScenarioClient subscriber = subscriber_at(story, follower, "c");
  story.run_ms(200);
  for (const Endpoint node : {leader, follower}) {
    ScenarioClient client = story.client(node);
    client.ask({"WATCH", "k"});
    client.ask({"MULTI"});
    client.ask({"PUBLISH", "c", "m"});
    EXPECT_EQ(client.ask({"EXEC"}), "[1]");
    EXPECT_EQ(subscriber.answer(), "[message c m]");
    EXPECT_EQ(subscriber.answer(500), "silence");
  }
}

TEST_F(ScenarioRepliesTest, LostPasswordDecidesNoLogin) {
  commit({"ACL", "SETUSER", "bob", "on", ">old", "+@all"});
  ScenarioClient with_old = story.client(leader), with_new = story.client(leader);
  write_in_vain({"ACL", "SETUSER", "bob", "resetpass", ">new"});
  with_old.send({"AUTH", "bob", "old"});
  with_new.send({"AUTH", "bob", "new"});
  replace_leader();
  EXPECT_EQ(with_old.answer(), "OK");
  EXPECT_THAT(with_new.answer(), StartsWith("-WRONGPASS"));
}

TEST_F(ScenarioRepliesTest, LostRightsAllowAndDenyNothing) {
  commit({"ACL", "SETUSER", "bob", "on", ">pw", "~old", "+@all"});
  ScenarioClient subscriber = subscriber_at(story, leader, "c"), bob = story.client(leader);
  EXPECT_EQ(bob.ask({"AUTH", "bob", "pw"}), "OK");
  write_in_vain({"ACL", "SETUSER", "bob", "resetkeys", "~new", "&c"});
  bob.send({"GET", "new"});
  bob.send({"GET", "old"});
  bob.send({"PUBLISH", "c", "m"});
  replace_leader();
  EXPECT_THAT(bob.answer(), StartsWith("-NOPERM"));
  EXPECT_EQ(bob.answer(), "nil");
  EXPECT_THAT(bob.answer(), StartsWith("-NOPERM"));
  EXPECT_EQ(subscriber.answer(), "silence");
}

TEST_F(ScenarioRepliesTest, LostDefaultUserLetsNoConnectionIn) {
  ScenarioClient admin = story.client(leader);
  commit({"ACL", "SETUSER", "default", ">pw"});
  story.cut_off(leader);
  admin.send({"ACL", "SETUSER", "default", "nopass"});
  story.run_ms(5);
  ScenarioClient client = story.client(leader);
  replace_leader();
  EXPECT_THAT(admin.answer(), StartsWith("-TRYAGAIN"));
  EXPECT_THAT(client.ask({"GET", "k"}), StartsWith("-NOAUTH"));
  EXPECT_EQ(admin.ask({"ACL", "SETUSER", "default", "nopass"}), "OK");
}

TEST_F(ScenarioRepliesTest, SteadyChangesOfUsersLetALoginThrough) {
  commit({"ACL", "SETUSER", "bob", "on", ">pw"});
  ScenarioClient admin = story.client(leader), bob = story.client(leader);
  std::string reply;
  bob.listen([&](const std::string& text) { reply = text; });
  for (int i = 0; i < 1000 && reply.empty(); ++i) {
    admin.send({"ACL", "SETUSER", "eve", i % 2 == 0 ? "on" : "off"});
    if (i == 50) bob.send({"AUTH", "bob", "pw"});
    story.simulation().run_for(100);
  }
  EXPECT_EQ(reply, "OK");
  bob.listen(nullptr);
}

TEST_F(ScenarioRepliesTest, LostOptionIsNotShown) {
  ScenarioClient client = story.client(leader);
  write_in_vain({"CONFIG", "SET", "min-replicas-to-write", "7"});
  client.send({"CONFIG", "GET", "min-replicas-to-write"});
  client.send({"SET", "k", "v"});
  replace_leader();
  EXPECT_THAT(client.answer(), StartsWith("-TRYAGAIN"));
  EXPECT_THAT(client.answer(), StartsWith("-TRYAGAIN"));
}

TEST_F(ScenarioRepliesTest, LostOptionShapesNoReply) {
  ScenarioClient client = story.client(leader);
  EXPECT_EQ(client.ask({"HSET", "h", "f", "v"}), "1");
  write_in_vain({"CONFIG", "SET", "maxmemory-policy", "allkeys-lfu"});
  client.send({"OBJECT", "FREQ", "h"});
  client.send({"OBJECT", "IDLETIME", "h"});
  replace_leader();
  EXPECT_THAT(client.answer(), StartsWith("-ERR An LFU maxmemory policy is not selected"));
  EXPECT_THAT(client.answer(), testing::MatchesRegex("[0-9]+"));
}

TEST_F(ScenarioRepliesTest, LostKeysCauseNoOutOfMemory) {
  const size_t used = story.node(leader).node()->eviction().used_bytes();
  commit({"CONFIG", "SET", "maxmemory", std::to_string(used + 200'000)});
  ScenarioClient client = story.client(leader), script = story.client(leader);
  write_in_vain({"SETRANGE", "big", "400000", "x"});
  client.send({"SET", "k", "v"});
  script.send({"EVAL", "return redis.call('set', 'k', 'v')", "0"});
  replace_leader();
  EXPECT_THAT(client.answer(), StartsWith("-TRYAGAIN"));
  EXPECT_THAT(script.answer(), "OK");
  EXPECT_EQ(client.ask({"CONFIG", "SET", "maxmemory", "0"}), "OK");
}

TEST_F(ScenarioRepliesTest, LostCommandsLeaveTheOptionsOfTheNodeAsTheyWere) {
  commit({"CONFIG", "SET", "slowlog-max-len", "1", "acllog-max-len", "1", "timeout", "100"});
  ScenarioClient client = story.client(leader), mixed = story.client(leader);
  client.ask({"MULTI"});
  client.ask({"INCR", "a"});
  client.ask({"CONFIG", "SET", "slowlog-max-len", "2", "timeout", "200"});
  story.cut_off(leader);
  client.send({"EXEC"});
  mixed.send({"CONFIG", "SET", "acllog-max-len", "2", "maxmemory-samples", "9"});
  EXPECT_EQ(story.client(leader).ask({"CONFIG", "SET", "timeout", "300"}), "OK");
  replace_leader();
  EXPECT_THAT(client.answer(), StartsWith("-TRYAGAIN"));
  EXPECT_THAT(mixed.answer(), StartsWith("-TRYAGAIN"));
  EXPECT_EQ(client.ask({"CONFIG", "GET", "slowlog-max-len", "acllog-max-len", "timeout"}),
            "[acllog-max-len 1 slowlog-max-len 1 timeout 300]");
}

TEST_F(ScenarioRepliesTest, TransactionThatMeetsALimitLeavesNoLoginSubscriptionOrOption) {
  commit({"ACL", "SETUSER", "bob", "on", ">pw", "~*", "+@all"});
  commit({"CONFIG", "SET", "max-record-bytes", "1mb", "timeout", "100"});
  const auto after_abort = [&](std::initializer_list<std::string_view> words) {
    ScenarioClient client = story.client(leader);
    client.ask({"MULTI"});
    client.ask(words);
    client.ask({"EVAL", "redis.call('set', 'k', ('x'):rep(2e6))", "0"});
    client.ask({"SUBSCRIBE", "not reached"});
    EXPECT_THAT(client.ask({"EXEC"}), StartsWith("-EXECABORT"));
    return client.ask({"CONFIG", "GET", "timeout"});
  };
  EXPECT_EQ(after_abort({"AUTH", "bob", "pw"}), "closed");
  EXPECT_EQ(after_abort({"SUBSCRIBE", "c"}), "closed");
  EXPECT_EQ(after_abort({"AUTH", "bob", "wrong"}), "[timeout 100]");
  EXPECT_EQ(after_abort({"CONFIG", "SET", "timeout", "200"}), "[timeout 100]");
}

TEST_F(ScenarioRepliesTest, FollowerListsAKeyWhoseRenewalIsUnderWay) {
  ScenarioClient keys = story.client(follower), scan = story.client(follower),
                 random = story.client(follower), writer = story.client(leader);
  writer.send({"SET", "k", "v", "PX", "100"});
  story.run_ms(60);
  delay_commits(150);
  writer.send({"PERSIST", "k"});
  story.run_ms(60);
  keys.send({"KEYS", "*"});
  scan.send({"SCAN", "0"});
  random.send({"RANDOMKEY"});
  EXPECT_EQ(keys.answer(), "[k]");
  EXPECT_EQ(scan.answer(), "[0 [k]]");
  EXPECT_EQ(random.answer(), "k");
}

TEST_F(ScenarioRepliesTest, LostTransactionLeavesTheConnectionAsItWas) {
  commit({"SET", "k", "in 0"});
  ScenarioClient client = story.client(leader);
  client.ask({"MULTI"});
  client.ask({"INCR", "a"});
  client.ask({"SELECT", "1"});
  client.ask({"CLIENT", "SETNAME", "lost"});
  story.cut_off(leader);
  client.send({"EXEC"});
  client.send({"GET", "k"});
  replace_leader();
  EXPECT_THAT(client.answer(), StartsWith("-TRYAGAIN"));
  EXPECT_EQ(client.answer(), "in 0");
  EXPECT_EQ(client.ask({"CLIENT", "GETNAME"}), "nil");
}

TEST_F(ScenarioRepliesTest, LostTransactionWithALoginEndsTheConnection) {
  commit({"ACL", "SETUSER", "bob", "on", ">pw", "+@all"});
  ScenarioClient client = story.client(leader);
  client.ask({"MULTI"});
  client.ask({"INCR", "a"});
  client.ask({"AUTH", "bob", "pw"});
  story.cut_off(leader);
  client.send({"EXEC"});
  replace_leader();
  EXPECT_THAT(client.answer(), StartsWith("-TRYAGAIN"));
  EXPECT_EQ(client.answer(), "closed");
}

TEST_F(ScenarioRepliesTest, RightToOneScriptHoldsInAForwardedTransaction) {
  constexpr std::string_view kSha = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";
  commit({"ACL", "SETUSER", "bob", "on", ">pw", "~*", "+multi", "+exec", "+incr",
          base::concat("+evalsha|", kSha)});
  ScenarioClient bob = story.client(follower);
  EXPECT_EQ(story.client(follower).ask({"EVAL", "return 1", "0"}), "1");
  EXPECT_EQ(bob.ask({"AUTH", "bob", "pw"}), "OK");
  bob.ask({"MULTI"});
  bob.ask({"INCR", "a"});
  bob.ask({"EVALSHA", kSha, "0"});
  EXPECT_EQ(bob.ask({"EXEC"}), "[1 1]");
  EXPECT_THAT(bob.ask({"EVAL", "return 1", "0"}), StartsWith("-NOPERM"));
}

TEST_F(ScenarioRepliesTest, NoReplicaIsShownAheadOfItsMaster) {
  ScenarioClient client = story.client(leader);
  for (const Endpoint node : {leader, follower}) {
    story.node(node).stick_disk(story.simulation().world().now_us() + 200'000);
  }
  const uint64_t next = log_of(story, leader).next().lsn.value();
  story.client(leader).send({"SET", "k", "v"});
  story.run_ms(50);
  EXPECT_THAT(client.ask({"INFO", "replication"}),
              testing::Not(testing::HasSubstr(base::concat(",offset=", next, ","))));
}

TEST_F(ScenarioRepliesTest, LostWriteHasNoCopies) {
  ScenarioClient client = story.client(leader);
  ASSERT_EQ(client.ask({"CLIENT", "QUORUM", "1"}), "OK");
  story.cut_off(leader);
  ASSERT_EQ(client.ask({"SET", "k", "lost"}), "OK");
  replace_leader();
  EXPECT_EQ(client.ask({"WAIT", "2", "1000"}), "0");
}

TEST_F(ScenarioRepliesTest, WaitAofCountsOnlyFollowersThatHaveSynced) {
  for (int i = 0; i < 2; ++i) story.node(story.follower(i)).set_option("fsync", "never");
  ScenarioClient client = story.client(leader);
  ASSERT_EQ(client.ask({"SET", "k", "v"}), "OK");
  story.run_ms(100);
  const storage::Lsn lsn = story.node(leader).node()->log().last().lsn;
  EXPECT_EQ(client.ask({"WAITAOF", "1", "2", "1000"}), "[1 2]");
  for (int i = 0; i < 2; ++i) {
    EXPECT_GE(story.node(story.follower(i)).node()->log().wal().synced().lsn, lsn);
  }
}

}  // namespace
}  // namespace kvorum::simulation
