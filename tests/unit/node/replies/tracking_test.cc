// Client-side caching at a node alone. What is as in Redis is compared with it in
// redis-tests/differential/scripts/tracking.txt.
#include "server/engine/replies/tracking.h"

#include "server/engine/log/disk_writer.h"
#include "tests/unit/node/invalidations.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class TrackingAlone : public NodeFixture {
 protected:
  Session& tracker(std::vector<std::string> words = {}) {
    Session& session = connect();
    run(session, {"HELLO", "3"});
    words.insert(words.begin(), {"CLIENT", "TRACKING", "ON"});
    EXPECT_EQ(run(session, words), kOk);
    return session;
  }
};

TEST_F(TrackingAlone, MessageFollowsAReplyThatWaitsForItsGate) {
  Session& reader = tracker();
  Session& writer = connect();
  execute(writer, {"SET", "k", "1"});
  execute(reader, {"GET", "k"});
  execute(writer, {"SET", "k", "2"});
  EXPECT_EQ(take(reader), "");
  settle();
  EXPECT_EQ(take(reader), "$1\r\n1\r\n" + invalidation_of({"k"}));
}

TEST_F(TrackingAlone, BroadcastWaitsForTheCommit) {
  Session& listener = tracker({"BCAST"});
  execute(connect(), {"MSET", "b", "1", "a", "1"});
  node->end_turn();
  EXPECT_EQ(take(listener), "");
  settle();
  EXPECT_EQ(take(listener), invalidation_of({"a", "b"}));
}

TEST_F(TrackingAlone, BroadcastBeginsWhenEarlierChangesAreCommitted) {
  execute(connect(), {"SET", "k", "1"});
  Session& listener = connect();
  execute(listener, {"CLIENT", "TRACKING", "ON", "BCAST"});
  EXPECT_EQ(take(listener), "");
  settle();
  EXPECT_EQ(take(listener), kOk);
}

TEST_F(TrackingAlone, NoLoopDoesNotHideAnotherClientsChangeInTheSameCommit) {
  Session& listener = tracker({"BCAST", "NOLOOP"});
  execute(listener, {"HSET", "k", "f", "1"});
  execute(connect(), {"HSET", "k", "g", "1"});
  EXPECT_EQ(run(listener, {"HSET", "k", "f", "2"}), ":1\r\n:0\r\n" + invalidation_of({"k"}));
}

TEST_F(TrackingAlone, KeysAndFieldsThatExpireAreInvalidated) {
  Session& reader = tracker({"NOLOOP"});
  for (const bool by_tick : {true, false}) {
    run({"SET", "k", "v", "PX", "10"});
    run({"HSET", "h", "f", "1", "g", "2"});
    run({"HPEXPIRE", "h", "10", "FIELDS", "1", "f"});
    run(reader, {"EXISTS", "k", "h"});
    advance_ms(10);
    if (by_tick) tick();
    const std::string messages = invalidation_of({"k"}) + invalidation_of({"h"});
    EXPECT_EQ(run(reader, {"EXISTS", "k", "h"}),
              by_tick ? messages + ":1\r\n" : ":1\r\n" + messages);
  }
}

TEST_F(TrackingAlone, OwnWriteThatIsTakenBackLeavesTheKeyTracked) {
  set_option("max-record-bytes", "1mb");
  Session& reader = tracker({"NOLOOP"});
  run(reader, {"GET", "k"});
  EXPECT_THAT(run(reader, {"MSET", "k", "1", "long", std::string(1 << 20, 'x')}),
              StartsWith("-ERR the changes"));
  run({"SET", "k", "2"});
  EXPECT_EQ(take(reader), invalidation_of({"k"}));
}

TEST_F(TrackingAlone, FullDiskEmptiesCachesAsExpiryCannotBeLogged) {
  run({"SET", "k", "v", "PX", "100"});
  Session& reader = tracker();
  run(reader, {"GET", "k"});
  host.disk.set_capacity(host.disk.used_bytes());
  run({"SET", "long", std::string(400'000, 'x')});
  ASSERT_TRUE(node->log().disk().full());
  advance_ms(900);
  tick();
  EXPECT_EQ(take(reader), kInvalidateAll);
}

TEST_F(TrackingAlone, ScriptTracksWhatItReadsAndNotWhatItDeclares) {
  Session& reader = tracker();
  run(reader, {"EVAL", "return 1", "1", "unread"});
  run(reader, {"EVAL", "return redis.call('GET', 'read')", "1", "declared"});
  EXPECT_EQ(run(reader,
                {"EVAL", "return redis.call('MSET', 'unread', 1, 'read', 1, 'declared', 1)", "0"}),
            "+OK\r\n" + invalidation_of({"read"}));
}

TEST_F(TrackingAlone, WhatIsLoggedBesidesKeysIsNotBroadcast) {
  Session& listener = tracker({"BCAST"});
  run({"SCRIPT", "LOAD", "return 1"});
  run({"ONCE", "id", "SET", "k", "1"});
  EXPECT_EQ(take(listener), invalidation_of({"k"}));
}

TEST_F(TrackingAlone, SwapOfDatabasesInvalidatesAll) {
  Session& reader = tracker();
  Session& listener = tracker({"BCAST", "PREFIX", "p"});
  run({"SWAPDB", "0", "1"});
  EXPECT_EQ(take(reader), kInvalidateAll);
  EXPECT_EQ(take(listener), kInvalidateAll);
}

TEST_F(TrackingAlone, KeysBeyondTheLimitAreInvalidatedInTurn) {
  set_option("tracking-table-max-keys", "2");
  Session& reader = tracker();
  EXPECT_EQ(run(reader, {"EXISTS", "a", "b", "c"}), ":0\r\n" + invalidation_of({"a"}));
  EXPECT_EQ(run(reader, {"EXISTS", "a"}), ":0\r\n" + invalidation_of({"b"}));
  set_option("tracking-table-max-keys", "1");
  tick();
  EXPECT_EQ(take(reader), invalidation_of({"c"}));
}

TEST_F(TrackingAlone, AReadOfFarTooManyKeysInvalidatesAllAndFillsNoTable) {
  set_option("tracking-table-max-keys", "2");
  std::vector<std::string> words = {"EXISTS"};
  for (int i = 0; i < 6000; ++i) words.push_back(std::to_string(i));
  Session& reader = tracker();
  EXPECT_EQ(run(reader, words), base::concat(":0\r\n", kInvalidateAll));
  EXPECT_EQ(node->tracking().table().keys(), 0u);
  EXPECT_EQ(run(reader, {"EXISTS", "a"}), ":0\r\n");
  EXPECT_EQ(node->tracking().table().keys(), 1u);
}

TEST_F(TrackingAlone, KeysThatAreReadAgainTakeNoMoreRoom) {
  set_option("tracking-table-max-keys", "6000");
  std::vector<std::string> words = {"EXISTS"};
  for (int i = 0; i < 6000; ++i) words.push_back(std::to_string(i));
  Session& reader = tracker();
  for (int round = 0; round < 2; ++round) EXPECT_EQ(run(reader, words), ":0\r\n");
}

TEST_F(TrackingAlone, WithAMemoryLimitManyReadersCountAsSeveralKeys) {
  set_option("memory-limit", "128mb");
  set_option("tracking-table-max-keys", "2");
  for (int i = 0; i < 100; ++i) {
    run(tracker(), {"EXISTS", "a", "b"});
    ASSERT_LT(node->tracking().table().items(), 48u);
  }
}

TEST_F(TrackingAlone, ALongNameCountsAsSeveralKeys) {
  set_option("tracking-table-max-keys", "2");
  const std::string name(1000, 'k');
  EXPECT_EQ(run(tracker(), {"EXISTS", name}), ":0\r\n" + invalidation_of({name}));
  EXPECT_EQ(node->tracking().table().name_bytes(), 0u);
}

TEST_F(TrackingAlone, ClientsThatHaveLeftDoNotPileUp) {
  Session& stays = tracker();
  run(stays, {"GET", "k"});
  for (int i = 0; i < 20; ++i) {
    Session& leaves = tracker();
    run(leaves, {"GET", "k"});
    node->disconnect(leaves);
  }
  EXPECT_EQ(node->tracking().table().items(), 2u);
  node->disconnect(stays);
  EXPECT_EQ(node->tracking().table().keys(), 0u);
  EXPECT_FALSE(node->tracking().anyone());
}

TEST_F(TrackingAlone, InfoAndClientListShowIt) {
  run(tracker(), {"MGET", "a", "b"});
  run(tracker(), {"GET", "a"});
  Session& target = connect();
  const std::string id = std::to_string(target.id);
  Session& listener = tracker({"BCAST", "REDIRECT", id});
  node->disconnect(target);
  run({"SET", "c", "1"});
  const std::string line = run(listener, {"CLIENT", "INFO"});
  EXPECT_THAT(line, HasSubstr("tracking-redir-broken\r\n:" + id));
  EXPECT_THAT(line, HasSubstr(" flags=tRB "));
  EXPECT_THAT(line, HasSubstr(" redir=" + id + " "));
  const std::string info = run({"INFO"});
  EXPECT_THAT(info, HasSubstr("tracking_clients:3\r\n"));
  EXPECT_THAT(info, HasSubstr("_keys:2\r\ntracking_total_items:3\r\ntracking_total_prefixes:1\r"));
}

}  // namespace
}  // namespace kvorum::server
