// What clients and operators see of a witness.
#include "server/engine/options/cluster_options.h"
#include "server/engine/options/memory_limit.h"
#include "server/engine/replies/waiting_sessions.h"
#include "tests/unit/node/witness_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

constexpr std::string_view kRefused = "-ERR this node is a witness, and has no keys in memory";

using WitnessClientsTest = WitnessFixture;

TEST_F(WitnessClientsTest, ReadsOfEveryKindGetTheLeadersAnswer) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness({{"emulate-redis-cluster", "yes"}}));
  const std::string library =
      "#!lua name=l\nredis.register_function{function_name='f', "
      "callback=function(k) return redis.call('get', k[1]) end, flags={'no-writes'}}";
  for (const Words& words : std::vector<Words>{{"SET", "k", "v"},
                                               {"RPUSH", "{k}l", "b", "a"},
                                               {"XADD", "{k}s", "1-1", "f", "v"},
                                               {"FUNCTION", "LOAD", library}}) {
    ASSERT_THAT(say(*witness, words), Not(StartsWith("-")));
  }
  const std::vector<std::vector<Words>> pipelines = {
      {{"GET", "k"}},
      {{"CLIENT", "CONSISTENCY", "prefix"}, {"GET", "k"}},
      {{"CLIENT", "CONSISTENCY", "session"}, {"MGET", "k", "k"}},
      {{"DBSIZE"}, {"KEYS", "k"}, {"SCAN", "0", "MATCH", "k"}},
      {{"SORT_RO", "{k}l", "ALPHA"}, {"SORT", "{k}l", "ALPHA"}},
      {{"OBJECT", "ENCODING", "k"}, {"MEMORY", "USAGE", "k"}, {"DUMP", "k"}, {"TOUCH", "k"}},
      {{"EVAL_RO", "return redis.call('get', 'k')", "0"}},
      {{"EVAL", "return redis.call('get', 'k')", "0"}},
      {{"EVAL", "#!lua flags=no-writes\nreturn redis.call('dbsize')", "0"}},
      {{"FCALL", "f", "1", "k"}, {"FCALL_RO", "f", "1", "k"}, {"FUNCTION", "LIST"}},
      {{"MULTI"}, {"GET", "k"}, {"PING"}, {"EXEC"}},
      {{"MULTI"}, {"EVAL_RO", "return redis.call('get', 'k')", "0"}, {"EXEC"}},
      {{"WATCH", "k"}, {"MULTI"}, {"STRLEN", "k"}, {"EXEC"}},
      {{"XREAD", "BLOCK", "10", "STREAMS", "{k}s", "0"}},
      {{"CLUSTER", "COUNTKEYSINSLOT", "7629"}, {"CLUSTER", "GETKEYSINSLOT", "7629", "9"}},
  };
  for (const std::vector<Words>& pipeline : pipelines) {
    const std::string expected = all_replies(send(*leads, pipeline));
    EXPECT_THAT(expected, Not(HasSubstr("-ERR")));
    EXPECT_EQ(all_replies(send(*witness, pipeline)), expected) << pipeline.back()[0];
  }
}

TEST_F(WitnessClientsTest, ABlockedReaderGetsAnEntryThatComesRightAfterIt) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  say(*leads, {"XADD", "s", "1-1", "f", "old"});
  TestClient& reader = send(*witness, {{"XREAD", "BLOCK", "0", "STREAMS", "s", "$"}});
  run_ms(10);
  say(*leads, {"XADD", "s", "2-1", "f", "new"});
  EXPECT_THAT(all_replies(reader), testing::AllOf(HasSubstr("new"), Not(HasSubstr("old"))));
}

TEST_F(WitnessClientsTest, ABlockedReaderMissesNoEntryAtAFailover) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  say(*leads, {"XADD", "s", "1-1", "f", "old"});
  TestClient& reader = send(*witness, {{"SET", "before", "1"},
                                       {"XREAD", "BLOCK", "0", "STREAMS", "none", "s", "0", "$"},
                                       {"XLEN", "s"}});
  ASSERT_TRUE(wait_for([&] { return !leads->node->waits().on_keys().empty(); }));
  held.emplace_back(leads->id, witness->id);
  say(*leads, {"XADD", "s", "2-1", "f", "new"});
  kill(*leads);
  heal();
  EXPECT_THAT(all_replies(reader),
              testing::AllOf(StartsWith("+OK\r\n*1\r\n"), HasSubstr("new"), Not(HasSubstr("old")),
                             testing::EndsWith(":2\r\n")));
}

TEST_F(WitnessClientsTest, MessagesReachItsSubscribers) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  TestClient& client = subscriber(*witness);
  EXPECT_EQ(say(*other, {"PUBLISH", "c", "hello"}), ":1\r\n");
  EXPECT_EQ(client.take(), message("hello"));
}

TEST_F(WitnessClientsTest, AWatchSurvivesAFailover) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  // Each client has a database of its own.
  const std::vector<Words> changes = {{"SET", "other", "v"}, {"DEL", "k"}, {"FLUSHDB"}};
  std::vector<TestClient*> clients;
  for (const Words& change : changes) {
    const Words select = {"SELECT", std::to_string(clients.size())};
    clients.push_back(&send(*witness, {select, {"SET", "k", "v"}, {"WATCH", "k"}}));
    all_replies(*clients.back());
    all_replies(send(*leads, {select, change}));
  }
  kill(*leads);
  for (TestClient* client : clients) {
    for (const Words& words : std::vector<Words>{{"MULTI"}, {"SET", "k", "w"}, {"EXEC"}})
      client->send(words);
    EXPECT_EQ(
        all_replies(*client),
        base::concat("+OK\r\n+QUEUED\r\n", client == clients[0] ? "*1\r\n+OK\r\n" : "*-1\r\n"));
  }
}

TEST_F(WitnessClientsTest, WhatNeedsKeysAtTheNodeIsRefusedWithTheReason) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness({{"enable-debug-command", "yes"}}));
  for (const Words& words : std::vector<Words>{{"SAVE"},
                                               {"BGSAVE"},
                                               {"BGREWRITEAOF"},
                                               {"BACKUP", "/backup"},
                                               {"SYNC"},
                                               {"PSYNC", "?", "-1"},
                                               {"CHANGES", "OLDEST"},
                                               {"DEBUG", "DIGEST"},
                                               {"CLIENT", "TRACKING", "ON"},
                                               {"SUBSCRIBE", "c", "__keyevent@0__:set"},
                                               {"PSUBSCRIBE", "__key*__:*"}}) {
    EXPECT_THAT(say(*witness, words), StartsWith(std::string(kRefused))) << words[0];
  }
  connect(*witness).send({"SHUTDOWN", "SAVE"});
  EXPECT_TRUE(wait_for([&] { return witness->host.exit_code == 0; }));
}

TEST_F(WitnessClientsTest, NobodyCallsItAMasterOrAReplica) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness({{"emulate-redis-cluster", "yes"}}));
  const auto expect_hidden = [&](Member& member) {
    for (const Words& words : std::vector<Words>{{"SENTINEL", "REPLICAS", "test"},
                                                 {"SENTINEL", "MASTERS"},
                                                 {"CLUSTER", "NODES"},
                                                 {"CLUSTER", "SLOTS"},
                                                 {"CLUSTER", "SHARDS"},
                                                 {"INFO", "replication"},
                                                 {"ROLE"}}) {
      if (&member == witness && words.back() == "NODES") continue;
      EXPECT_THAT(say(member, words), testing::AllOf(Not(HasSubstr("7003")), Not(StartsWith("-"))))
          << words[0] << " at node " << member.id.value();
    }
    EXPECT_THAT(say(member, {"SENTINEL", "MASTERS"}), HasSubstr("num-slaves\r\n$1\r\n1\r\n"));
  };
  for (Member* member : alive()) expect_hidden(*member);
  EXPECT_THAT(say(*leads, {"SENTINEL", "SENTINELS", "test"}), HasSubstr("7003"));
  EXPECT_THAT(say(*witness, {"CLUSTER", "NODES"}), HasSubstr(":7003@7003 myself - "));
  EXPECT_EQ(say(*witness, {"ROLE"}), "*2\r\n$8\r\nsentinel\r\n*1\r\n$4\r\ntest\r\n");
  EXPECT_THAT(say(*witness, {"INFO", "replication"}), HasSubstr("role:witness\r\n"));
  EXPECT_THAT(say(*witness, {"HELLO"}), HasSubstr("role\r\n$7\r\nwitness\r\n"));
  EXPECT_THAT(say(*other, {"MEMBER", "LIST"}), testing::EndsWith("witness\r\n$3\r\nyes\r\n"));
  // Nor do nodes that have never heard it.
  for (Member* member : everyone()) kill(*member);
  open(*leads);
  open(*other);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(100);
  for (Member* member : alive()) expect_hidden(*member);
}

TEST_F(WitnessClientsTest, DuringAnElectionItNamesADataNodeAsTheMasterOfItsSlots) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness({{"emulate-redis-cluster", "yes"}}));
  other->disk_stuck = true;
  kill(*leads);
  ASSERT_TRUE(wait_for([&] { return cluster_of(*witness->node).leader() == storage::kNobody; }));
  EXPECT_THAT(say(*witness, {"CLUSTER", "NODES"}),
              HasSubstr(base::concat("@700", other->id.value(), " master")));
}

TEST_F(WitnessClientsTest, ItsMemoryLimitBoundsOneWriteButNotTheData) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness({}, [this](Member& member) {
    set(member, "memory-limit", member.id == NodeId{3} ? "256mb" : "8gb");
    ASSERT_TRUE(apply_memory_limit(member.options).ok());
  }));
  run_ms(1000);
  for (Member* member : alive()) {
    EXPECT_GT(member->options.values().maxmemory, uint64_t{5} << 30);
    EXPECT_EQ(member->options.values().max_record_bytes, 35u << 20);
  }
  EXPECT_EQ(say(*witness, {"CONFIG", "SET", "maxmemory", "6gb"}), "+OK\r\n");
  EXPECT_FALSE(has_logged(*witness, "too small"));
  // Also for nodes that have never heard the witness.
  for (Member* member : everyone()) kill(*member);
  for (Member* member : {leads, other}) {
    ASSERT_TRUE(apply_memory_limit(member->options).ok());
    ASSERT_GT(member->options.values().max_record_bytes, 35u << 20);
    open(*member);
  }
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(100);
  EXPECT_EQ(leader()->options.values().max_record_bytes, 35u << 20);
}

TEST_F(WitnessClientsTest, ItDoesNotTakeItsClusterForAnEmptyOne) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  say(*leads, {"SET", "k", "v"});
  set(*witness, "shard-secret", "secret");
  run_ms(100);
  EXPECT_EQ(say(*witness, {"GET", "k"}), bulk("v"));
  EXPECT_THAT(say(*witness, {"INFO", "cluster"}), HasSubstr("cluster_enabled:0"));
  TestClient& sentinel = send(*witness, {{"MULTI"},
                                         {"REPLICAOF", "10.0.0.1", "6379"},
                                         {"CONFIG", "REWRITE"},
                                         {"CLIENT", "KILL", "TYPE", "normal"},
                                         {"EXEC"}});
  all_replies(sentinel);
  EXPECT_THAT(ask(sentinel, {"INFO", "replication"}), HasSubstr("role:witness"));
}

TEST_F(WitnessClientsTest, WhatCannotWorkWithAWitnessIsRefused) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness({{"region-name", "a"}, {"region-secret", "s"}}));
  EXPECT_THAT(say(*leads, {"CONFIG", "SET", "divergence", "merge"}), HasSubstr("with a witness"));
  EXPECT_THAT(say(*leads, {"REGION", "CREATE"}), HasSubstr("with a witness"));
}

TEST_F(WitnessClientsTest, ItStopsInAClusterThatMergesOrIsARegion) {
  ASSERT_NO_FATAL_FAILURE(start_three({{"region-name", "a"}, {"region-secret", "s"}}));
  const auto expect_stop = [&](std::string_view why) {
    restart_as(*third, true);
    ASSERT_TRUE(wait_for([&] { return has_logged(*third, why); }));
    EXPECT_EQ(third->host.exit_code, 1);
    restart_as(*third, false);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  };
  EXPECT_EQ(say(*leads, {"CONFIG", "SET", "divergence", "merge"}), "+OK\r\n");
  expect_stop("cannot be a witness: its cluster has divergence merge");
  EXPECT_EQ(say(*leads, {"CONFIG", "SET", "divergence", "save"}), "+OK\r\n");
  EXPECT_EQ(say(*leads, {"REGION", "CREATE"}), "+OK\r\n");
  expect_stop("cannot be a witness: its cluster is a region");
}

TEST_F(WitnessClientsTest, ItStopsIfItIsTheOnlyVoter) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  for (Member* member : {witness, other}) {
    ASSERT_EQ(say(*leads, {"MEMBER", "REMOVE", std::to_string(member->id.value())}), "+OK\r\n");
    kill(*member);
  }
  restart_as(*leads, true);
  EXPECT_TRUE(wait_for([&] { return has_logged(*leads, "it is the only voter"); }));
  EXPECT_EQ(leads->host.exit_code, 1);
}

TEST_F(WitnessClientsTest, AMajorityOfWitnessesRaisesTheAlarm) {
  ASSERT_NO_FATAL_FAILURE(start_with_witness());
  restart_as(*other, true);
  EXPECT_TRUE(wait_for([&] { return has_logged(*leads, "ALARM: most voters are witnesses"); }));
}

TEST(WitnessOptionsTest, AnArchiveTakesNoneOfItsMemory) {
  Options options;
  options.witness = true;
  options.memory_limit = 256 << 20;
  options.archive = "s3:bucket";
  EXPECT_EQ(usable_memory(options), 224u << 20);
}

TEST(WitnessOptionsTest, OptionsThatCannotWorkAreRefused) {
  const auto problem_with = [](const std::function<void(Options&)>& change) {
    Options options;
    options.id = 1;
    options.cluster_id = "test";
    options.peers = {"1=a:1", "2=b:1", "3=c:1"};
    options.witness = true;
    change(options);
    return check_cluster_options(options).value_or(ClusterProblem()).text;
  };
  EXPECT_EQ(problem_with([](Options&) {}), "");
  EXPECT_THAT(problem_with([](Options& o) { o.peers.clear(); }), HasSubstr("needs data nodes"));
  EXPECT_THAT(problem_with([](Options& o) { o.divergence = "merge"; }), HasSubstr("merge"));
  EXPECT_THAT(problem_with([](Options& o) { o.region_join = {"d:1"}; }), HasSubstr("region"));
  EXPECT_THAT(problem_with([](Options& o) { o.restore_from = "/a"; }), HasSubstr("highest id"));
  EXPECT_EQ(problem_with([](Options& o) {
              o.restore_from = "/a";
              o.id = 3;
            }),
            "");
}

}  // namespace
}  // namespace kvorum::server
