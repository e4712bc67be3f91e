// More has expired than one command may remove. The tests count fields and keys, not time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using PileWords = std::vector<std::string>;

constexpr uint64_t kPileSlice = 256;

// Fields "f0", "f1" and so on of the hash "h", which are due in a second.
PileWords set_pile(uint64_t fields) {
  PileWords words = {"HSETEX", "h", "PX", "1000", "FIELDS", std::to_string(fields)};
  for (uint64_t i = 0; i < fields; ++i) words.insert(words.end(), {base::concat("f", i), "1"});
  return words;
}

// Including those that are due.
uint64_t fields_stored_at(Node& node, int database = 0) {
  const storage::Entry* entry = node.keyspace().find(database, "h");
  return entry == nullptr ? 0 : entry->elements(node.keyspace().hash_seed()).size();
}

class ExpiryPilesTest : public NodeFixture {
 protected:
  static constexpr uint64_t kPile = 1500;

  void make_pile(uint64_t fields = kPile) {
    run({"FLUSHALL"});
    run({"RPUSH", "list", "h"});
    run({"HSET", "h", "stays", "7"});
    if (fields > 0) run(set_pile(fields));
    advance_ms(1000);
  }
  uint64_t removed() { return node->statistics().expired_fields + node->statistics().expired_keys; }
  // Tries the command until it runs. No attempt and no tick may remove more than a slice.
  std::string run_in_the_end(const PileWords& words) {
    for (int attempt = 0; attempt < 100; ++attempt) {
      uint64_t before = removed();
      const Execution execution = execute(*client, words);
      // A hash that has only due fields goes as a whole, as quickly as by DEL.
      const bool went_whole = words[0] == "HLEN" && fields_stored_at(*node) == 0;
      EXPECT_LE(went_whole ? 0 : removed() - before, kPileSlice) << words[0];
      settle();
      if (execution == Execution::kDone) return take(*client);
      before = removed();
      node->tick();
      EXPECT_LE(removed() - before, kPileSlice) << words[0];
      EXPECT_TRUE(client->open());
    }
    return "never ran";
  }
  std::string contents() {
    std::string text = run_in_the_end({"HLEN", "h"});
    text += run({"HMGET", "h", "stays", "f0", "f1"});
    return text + run({"HTTL", "h", "FIELDS", "3", "stays", "f0", "f1"});
  }
};

TEST_F(ExpiryPilesTest, ACommandRemovesOnlyTheDueFieldsThatItNames) {
  const std::vector<PileWords> commands = {
      {"HGET", "h", "stays"},
      {"HGET", "h", "f0"},
      {"HMGET", "h", "f0", "stays", "f0"},
      {"HEXISTS", "h", "f0"},
      {"HSTRLEN", "h", "f0"},
      {"HSET", "h", "f0", "new"},
      {"HMSET", "h", "f0", "new"},
      {"HSETNX", "h", "f0", "new"},
      {"HINCRBY", "h", "f0", "5"},
      {"HINCRBYFLOAT", "h", "f0", "0.5"},
      {"HDEL", "h", "f0", "stays"},
      {"HPERSIST", "h", "FIELDS", "2", "f0", "stays"},
      {"HEXPIRE", "h", "9", "FIELDS", "2", "f0", "stays"},
      {"HPEXPIRETIME", "h", "FIELDS", "2", "f0", "stays"},
      {"HGETDEL", "h", "FIELDS", "2", "f0", "stays"},
      {"HGETEX", "h", "EX", "9", "FIELDS", "2", "f0", "stays"},
      {"HSETEX", "h", "KEEPTTL", "FIELDS", "1", "f0", "new"},
      {"HSETEX", "h", "FXX", "FIELDS", "1", "f0", "new"},
      {"HSETEX", "h", "PX", "0", "FIELDS", "2", "f0", "new", "f0", "again"},
      {"SORT", "list", "BY", "nosort", "GET", "*->f0", "GET", "*->stays"},
      {"EXISTS", "h"},
      {"TYPE", "h"},
      {"TTL", "h"},
      {"EXPIRE", "h", "9"},
      {"GET", "h"},
      {"SETNX", "h", "v"},
      {"RENAME", "h", "h"},
      {"SCAN", "0", "MATCH", "h"}};
  for (const PileWords& command : commands) {
    make_pile(0);
    const std::string reply = run(command);
    const std::string afterwards = contents();
    make_pile();
    EXPECT_EQ(run(command), reply) << command[0];
    EXPECT_GE(fields_stored_at(*node), kPile - 1) << command[0];
    EXPECT_EQ(contents(), afterwards) << command[0];
  }
}

TEST_F(ExpiryPilesTest, ACommandThatNeedsAllFieldsWaitsForTheSlices) {
  const std::vector<PileWords> commands = {
      {"HLEN", "h"},
      {"HGETALL", "h"},
      {"HKEYS", "h"},
      {"HVALS", "h"},
      {"HSCAN", "h", "0"},
      {"HRANDFIELD", "h", "-9"},
      {"DUMP", "h"},
      {"EVAL", "return redis.call('HLEN', KEYS[1])", "1", "h"},
      {"ONCE", "id", "EVAL", "return redis.call('HLEN', KEYS[1])", "1", "h"}};
  for (PileWords command : commands) {
    make_pile(0);
    const std::string reply = run(command);
    make_pile();
    if (command[0] == "ONCE") command[1] = "another";
    EXPECT_EQ(run_in_the_end(command), reply) << command[0];
  }
}

TEST_F(ExpiryPilesTest, WatchAndExecWaitForTheSlices) {
  make_pile();
  EXPECT_EQ(run_in_the_end({"WATCH", "h"}), kOk);
  run({"MULTI"});
  EXPECT_EQ(run({"EXEC"}), "*0\r\n");

  make_pile();
  run({"MOVE", "h", "3"});
  for (const PileWords& words : {PileWords{"MULTI"}, {"SELECT", "3"}, {"HLEN", "h"}}) run(words);
  EXPECT_EQ(fields_stored_at(*node, 3), kPile + 1);
  EXPECT_EQ(run_in_the_end({"EXEC"}), "*2\r\n+OK\r\n:1\r\n");
}

TEST_F(ExpiryPilesTest, AScriptThatHasNotDeclaredTheHashCountsRightly) {
  make_pile();
  EXPECT_EQ(run({"EVAL", "return redis.call('HLEN', 'h')", "0"}), ":1\r\n");
}

TEST_F(ExpiryPilesTest, ManyWaitingCommandsShareTheSlicesOfATick) {
  make_pile(5000);
  for (int i = 0; i < 50; ++i) EXPECT_EQ(execute(connect(), {"HLEN", "h"}), Execution::kComeAgain);
  EXPECT_EQ(removed(), 8 * kPileSlice);
  EXPECT_EQ(run({"HGET", "h", "stays"}), "$1\r\n7\r\n");
}

TEST_F(ExpiryPilesTest, AFieldThatWasShownAsGoneStaysGoneAfterARollback) {
  make_pile();
  ASSERT_EQ(run({"CLIENT", "ROLLBACK", "ON"}), kOk);
  for (const PileWords& words : {PileWords{"MULTI"}, {"HSETNX", "h", "f0", "new"}, {"INCR", "h"}}) {
    run(words);
  }
  EXPECT_THAT(run({"EXEC"}), testing::StartsWith("-"));
  EXPECT_EQ(fields_stored_at(*node), kPile);
  EXPECT_EQ(removed(), 1u);
  host.wall_now_us -= 60'000'000;
  restart();
  EXPECT_EQ(run({"HGET", "h", "f0"}), "$-1\r\n");
}

TEST_F(ExpiryPilesTest, NothingDueIsShownWhileNoRecordCanBeMade) {
  make_pile();
  run({"CLIENT", "PAUSE", "100", "WRITE"});
  EXPECT_EQ(run({"HMGET", "h", "stays", "f0"}), "*2\r\n$1\r\n7\r\n$-1\r\n");
  EXPECT_EQ(run({"HLEN", "h"}), ":1\r\n");
  EXPECT_EQ(fields_stored_at(*node), kPile + 1);
}

TEST_F(ExpiryPilesTest, RandomkeyWaitsUntilFewKeysHaveExpired) {
  run({"SET", "stays", "v"});
  for (int i = 0; i < 3000; ++i) execute(*client, {"SET", std::to_string(i), "v", "PX", "1000"});
  settle();
  take(*client);
  advance_ms(1000);
  EXPECT_EQ(run_in_the_end({"RANDOMKEY"}), "$5\r\nstays\r\n");
}

class ClusterPilesTest : public ClusterFixture {
 protected:
  static constexpr uint64_t kPile = 30'000;

  // Returns when the first slices are gone.
  void make_pile() {
    start(3);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    TestClient& client = connect(*leader());
    ask(client, {"HSET", "h", "stays", "7"});
    ASSERT_EQ(ask(client, set_pile(kPile)), ":1\r\n");
    ASSERT_TRUE(wait_for([&] { return fields_stored_at(*leader()->node) < kPile; }));
  }
};

TEST_F(ClusterPilesTest, AFollowersClientsSeeNoDueFieldAlsoInAFailover) {
  make_pile();
  Member& asked = follower();
  TestClient& client = connect(asked);
  EXPECT_EQ(ask(client, {"HMGET", "h", "stays", "f9999"}), "*2\r\n$1\r\n7\r\n$-1\r\n");
  EXPECT_GT(fields_stored_at(*leader()->node), kPile / 2);
  client.send({"HLEN", "h"});
  client.send({"HSETNX", "h", "f9998", "new"});
  run_ms(20);
  EXPECT_EQ(client.output(), "");
  ASSERT_EQ(ask(connect(*leader()), {"FAILOVER"}), kOk);
  EXPECT_TRUE(wait_for([&] { return client.output() == ":1\r\n:1\r\n"; })) << client.output();
  run_ms(200);
  for (Member* member : alive()) EXPECT_EQ(fields_stored_at(*member->node), 2u);
}

TEST_F(ClusterPilesTest, ACommandWaitsForTheSlicesWhileTheWriteQuorumChanges) {
  make_pile();
  Member& leads = *leader();
  for (Member* member : alive()) member->disk_stuck = member != &leads;
  connect(leads).send({"CONFIG", "SET", "write-quorum", "all"});
  ASSERT_TRUE(wait_for([&] { return leads.node->cluster_status().changes_write_rules; }));
  const uint64_t before = fields_stored_at(*leads.node);
  ASSERT_GT(before, kPile / 2);
  TestClient& client = connect(leads);
  client.send({"HLEN", "h"});
  run_ms(20);
  EXPECT_EQ(fields_stored_at(*leads.node), before);
  EXPECT_EQ(client.unexecuted(), 1u);
  for (Member* member : alive()) member->disk_stuck = false;
  EXPECT_TRUE(wait_for([&] { return client.output() == ":1\r\n"; })) << client.output();
}

TEST_F(ClusterPilesTest, AFollowerThatIsBehindAppliesTheSlicesInSteps) {
  make_pile();
  Member& behind = follower();
  Member& leads = *leader();
  held = {{leads.id, behind.id}};
  while (fields_stored_at(*leads.node) > 1) {
    leads.node->tick();
    while (pump()) {
    }
  }
  held.clear();
  uint64_t most = 0;
  for (int turn = 0; turn < 1000 && fields_stored_at(*behind.node) > 1; ++turn) {
    const uint64_t before = fields_stored_at(*behind.node);
    turn % 10 == 9 ? static_cast<void>(behind.node->tick()) : static_cast<void>(pump());
    most = std::max(most, before - fields_stored_at(*behind.node));
  }
  EXPECT_EQ(fields_stored_at(*behind.node), 1u);
  EXPECT_LE(most, 2 * 8 * kPileSlice) << "a pump has parts of two turns";
}

}  // namespace
}  // namespace kvorum::server
