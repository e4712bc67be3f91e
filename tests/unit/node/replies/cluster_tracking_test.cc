// Client-side caching at followers, across failovers, and at nodes that hear of no changes.
#include "storage/keyspace/inverse.h"
#include "tests/unit/node/cluster_fixture.h"
#include "tests/unit/node/invalidations.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

class ClusterTracking : public ClusterFixture {
 protected:
  static constexpr int64_t kBoundMs = 900;  // docs/develop/pubsub-caching.md

  void SetUp() override {
    start(3);
    ASSERT_TRUE(wait_for([this] { return settled(); }));
    write("k", "1");
  }
  TestClient& tracker(Member& member, std::vector<std::string> words = {}) {
    TestClient& client = connect(member);
    ask(client, {"HELLO", "3"});
    words.insert(words.begin(), {"CLIENT", "TRACKING", "ON"});
    EXPECT_EQ(ask(client, words), kOk);
    return client;
  }
  // All that the client gets within a few heartbeats.
  std::string pipeline(TestClient& client, const std::vector<std::vector<std::string>>& commands) {
    for (const auto& words : commands) client.send(words);
    run_ms(100);
    return client.take();
  }
  void write(const std::string& key, const std::string& value) {
    EXPECT_EQ(pipeline(connect(*leader()), {{"SET", key, value}}), kOk);
  }
  void wait_for_successor(const Member& old) {
    ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != &old; }));
  }
};

TEST_F(ClusterTracking, EveryNodeTellsItsClientsOfChangesAndOfNothingElse) {
  std::vector<TestClient*> clients;
  for (Member* member : everyone()) {
    clients.push_back(&tracker(*member, {"BCAST", "PREFIX", "k"}));
    clients.push_back(&tracker(*member));
    ask(*clients.back(), {"GET", "k"});
  }
  write("other", "1");
  run_ms(2 * kBoundMs);
  write("k", "2");
  for (TestClient* client : clients) EXPECT_EQ(client->take(), invalidation_of({"k"}));
}

TEST_F(ClusterTracking, ReadsThatGoToTheLeaderAreTracked) {
  TestClient& client = tracker(follower(), {"OPTOUT"});
  pipeline(client, {{"SET", "w", "1"}, {"GET", "a"}});
  pipeline(client, {{"CLIENT", "CACHING", "NO"}, {"MULTI"}, {"DEL", "w"}, {"GET", "b"}, {"EXEC"}});
  pipeline(client, {{"MULTI"}, {"SET", "w", "1"}, {"GET", "c"}, {"EXEC"}});
  for (const char* key : {"w", "a", "b", "c"}) write(key, "2");
  EXPECT_EQ(client.take(), invalidation_of({"a"}) + invalidation_of({"c"}));
}

TEST_F(ClusterTracking, ScriptsAreTrackedWhereverTheyRun) {
  TestClient& client = tracker(follower());
  ask(client, {"EVAL", "return redis.call('GET', KEYS[1])", "1", "a"});
  ask(client, {"EVAL_RO", "return redis.call('GET', 'b')", "0"});
  for (const char* key : {"a", "b"}) write(key, "2");
  EXPECT_EQ(client.take(), invalidation_of({"a"}) + invalidation_of({"b"}));
}

TEST_F(ClusterTracking, AForwardedScriptsKeysAreTrackedOnlyIfItReads) {
  for (Member* member : {leader(), &follower()}) {
    TestClient& client = tracker(*member);
    EXPECT_EQ(pipeline(client, {{"EVAL", "return redis.call('set', 'w', 1)", "1", "k"}}), kOk);
    write("k", "2");
    EXPECT_EQ(client.take(), "");
    const std::string script = "return redis.call('set', 'w', redis.call('get', 'k'))";
    EXPECT_EQ(pipeline(client, {{"EVAL", script, "1", "k"}}), kOk);
    write("k", "3");
    EXPECT_EQ(client.take(), invalidation_of({"k"}));
  }
}

TEST_F(ClusterTracking, AChangeThatOvertakesAScriptsReplyIsToldAfterIt) {
  TestClient& client = tracker(follower());
  const std::string script = "return redis.call('set', 'w', redis.call('get', 'k'))";
  const std::string output = pipeline(client, {{"EVAL", script, "1", "k"}, {"SET", "k", "2"}});
  EXPECT_TRUE(output.starts_with(kOk)) << output;
  EXPECT_THAT(output, HasSubstr(invalidation_of({"k"})));
}

TEST_F(ClusterTracking, AForwardedScriptTracksWhatItReadsAndNotWhatItDeclares) {
  TestClient& client = tracker(follower());
  const std::string script = "redis.call('set', 'w', 1) return redis.call('exists', ARGV[1])";
  pipeline(client, {{"EVAL", script, "1", "declared", "a"},
                    {"MULTI"},
                    {"EVAL", script, "0", "b"},
                    {"EVAL", script, "0", "c"},
                    {"EXEC"}});
  for (const char* key : {"w", "declared", "a", "b", "c"}) write(key, "2");
  EXPECT_EQ(client.take(),
            invalidation_of({"a"}) + invalidation_of({"b"}) + invalidation_of({"c"}));
}

TEST_F(ClusterTracking, AScriptsOwnChangeIsToldUnlessTheClientSaidNoloop) {
  const std::string script = "return redis.call('set', 'k', redis.call('get', 'k'))";
  EXPECT_EQ(pipeline(tracker(follower()), {{"EVAL", script, "0"}}),
            base::concat(kOk, invalidation_of({"k"})));
  TestClient& client = tracker(follower(), {"NOLOOP"});
  EXPECT_EQ(pipeline(client, {{"EVAL", script, "0"}}), kOk);
  write("k", "2");
  EXPECT_EQ(client.take(), invalidation_of({"k"}));
}

TEST_F(ClusterTracking, AScriptThatReadsTooManyKeysToReportInvalidatesAll) {
  TestClient& client = tracker(follower());
  const std::string script = "for i = 1, ARGV[1] do redis.call('get', 'key:' .. i) end return 1";
  EXPECT_EQ(pipeline(client, {{"EVAL", script, "0", "1000"}}), ":1\r\n");
  EXPECT_EQ(pipeline(client, {{"EVAL", script, "0", "3000"}}),
            base::concat(":1\r\n", kInvalidateAll));
}

TEST_F(ClusterTracking, AClientIsNotToldOfWhatItWroteBeforeItTracked) {
  TestClient& client = connect(follower());
  ask(client, {"HELLO", "3"});
  EXPECT_EQ(pipeline(client, {{"FLUSHALL"}, {"CLIENT", "TRACKING", "ON"}}), base::concat(kOk, kOk));
}

TEST_F(ClusterTracking, EvictionIsToldAtFollowers) {
  TestClient& client = tracker(follower(), {"NOLOOP"});
  ask(client, {"GET", "k"});
  set(*leader(), "maxmemory-policy", "allkeys-random");
  set(*leader(), "maxmemory", "1");
  EXPECT_THAT(pipeline(client, {{"DEL", "other"}}), HasSubstr(invalidation_of({"k"})));
}

TEST_F(ClusterTracking, MessageThatOvertakesAForwardedReplyIsRepeatedAfterIt) {
  Member& near = follower();
  const std::vector<TestClient*> clients = {&tracker(near),
                                            &tracker(near, {"BCAST", "PREFIX", "k"})};
  // The replies wait for the third disk; commits do not.
  for (Member* member : everyone()) member->disk_stuck = member != &near && member != leader();
  for (TestClient* client : clients) {
    EXPECT_EQ(pipeline(*client, {{"CLIENT", "QUORUM", "ALL"}, {"SET", "w", "1"}, {"GET", "k"}}),
              kOk);
  }
  write("k", "2");
  for (TestClient* client : clients) EXPECT_EQ(client->take(), invalidation_of({"k"}));
  for (Member* member : everyone()) member->disk_stuck = false;
  for (TestClient* client : clients) {
    EXPECT_EQ(pipeline(*client, {}), "+OK\r\n$1\r\n1\r\n" + invalidation_of({"k"}));
  }
}

TEST_F(ClusterTracking, FlushIsToldWhileAForwardedCommandWaitsAndAgainAfterIt) {
  TestClient& client = tracker(follower());
  pipeline(client, {{"BLPOP", "list", "0"}, {"GET", "k"}});
  pipeline(connect(*leader()), {{"FLUSHALL"}});
  EXPECT_EQ(client.take(), kInvalidateAll);
  pipeline(connect(*leader()), {{"RPUSH", "list", "x"}});
  EXPECT_THAT(client.take(), testing::EndsWith("x\r\n_\r\n" + invalidation_of({"k"})));
}

TEST_F(ClusterTracking, NoLoopKnowsForwardedWrites) {
  TestClient& reader = tracker(follower(), {"NOLOOP"});
  TestClient& listener = tracker(follower(), {"NOLOOP", "BCAST"});
  EXPECT_EQ(pipeline(reader, {{"SET", "k", "2"}, {"GET", "k"}}), "+OK\r\n$1\r\n2\r\n");
  EXPECT_EQ(listener.take(), invalidation_of({"k"}));
  EXPECT_EQ(pipeline(listener, {{"SET", "k", "3"}}), kOk);
  EXPECT_EQ(reader.take(), invalidation_of({"k"}));
}

TEST_F(ClusterTracking, CachesOutliveAFailover) {
  Member& old = *leader();
  std::vector<TestClient*> clients;
  for (Member* member : everyone()) {
    if (member != &old) clients.push_back(&tracker(*member));
  }
  for (TestClient* client : clients) ask(*client, {"GET", "k"});
  kill(old);
  wait_for_successor(old);
  run_ms(kBoundMs);
  write("k", "2");
  for (TestClient* client : clients) EXPECT_EQ(client->take(), invalidation_of({"k"}));
}

TEST_F(ClusterTracking, NodesThatAreCutOffEmptyCachesAgainAndAgain) {
  const std::vector<TestClient*> clients = {&tracker(*leader()), &tracker(follower(), {"BCAST"})};
  isolate(follower());
  isolate(*leader());
  run_ms(240);  // during its lease nobody else can change anything
  for (int round = 0; round < 2; ++round) {
    run_ms(kBoundMs);
    for (TestClient* client : clients) EXPECT_EQ(client->take(), kInvalidateAll);
  }
}

TEST_F(ClusterTracking, SnapshotFromTheLeaderInvalidatesAll) {
  Node& node = *follower().node;
  TestClient& client = tracker(follower());
  storage::Inverse inverse;
  node.keyspace().apply({.key = "k", .value = "?"}, {node.log().applied_hlc(), NodeId{1}}, inverse);
  EXPECT_EQ(ask(client, {"GET", "k"}), "$1\r\n?\r\n");
  write("other", "1");
  ASSERT_TRUE(wait_for([&] {
    const storage::Entry* entry = node.keyspace().find(0, "k");  // null while the snapshot loads
    return entry != nullptr && entry->string() == "1";
  }));
  EXPECT_EQ(pipeline(client, {}), kInvalidateAll);
}

TEST_F(ClusterTracking, RecordThatIsUndoneAndThenCommittedIsToldAgain) {
  Member& old = *leader();
  TestClient& client = tracker(old);
  ask(client, {"CLIENT", "CONSISTENCY", "PREFIX"});
  for (Member* member : everyone()) held.push_back({member->id, old.id});
  EXPECT_EQ(pipeline(connect(old), {{"SET", "k", "2"}}), "");
  cluster_of(*old.node).step_down();
  EXPECT_EQ(ask(client, {"GET", "k"}), "$1\r\n1\r\n");
  heal();
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  EXPECT_EQ(client.take(), invalidation_of({"k"}));
}

TEST_F(ClusterTracking, WhatWasAnsweredEarlyAndLostIsInvalidated) {
  Member& old = *leader();
  TestClient& early = tracker(old);
  TestClient& careful = tracker(old);
  ask(early, {"CLIENT", "QUORUM", "1"});
  for (Member* member : everyone()) held.push_back({old.id, member->id});
  EXPECT_THAT(pipeline(early, {{"MULTI"}, {"SET", "k", "lost"}, {"GET", "k"}, {"EXEC"}}),
              HasSubstr("lost"));
  wait_for_successor(old);
  heal();
  EXPECT_EQ(pipeline(early, {}), kInvalidateAll);
  EXPECT_EQ(pipeline(careful, {{"GET", "k"}}), "$1\r\n1\r\n");
}

}  // namespace
}  // namespace kvorum::server
