// What clients of a deployment see.
#include "server/engine/command/command_traits.h"
#include "server/engine/log/disk_writer.h"
#include "tests/simulation/shards/shard_scenario.h"

namespace kvorum::simulation {
namespace {

constexpr char kCrossSlot[] = "-CROSSSLOT Keys in request don't hash to the same slot";

// Enough words for the arity, with foo wherever a key may stand.
Words call_on_foo(const server::Command& command) {
  Words words;
  for (const std::string_view word : base::split(command.name, "|")) words.emplace_back(word);
  words.resize(std::max(words.size() + 1, static_cast<size_t>(std::abs(command.arity))), "foo");
  if (command.keys.counted_by != 0) {
    words.emplace_back("foo");
    words.at(static_cast<size_t>(command.keys.counted_by)) = "1";
  }
  if (command.name == "xread") return words_of("XREAD STREAMS foo 0");
  if (command.name == "xreadgroup") return words_of("XREADGROUP GROUP g c STREAMS foo >");
  return command.name == "once" ? words_of("ONCE id INCR foo") : words;
}

TEST(ShardCommandTest, EveryCommandWithAKeyIsRedirectedByLeaderAndFollower) {
  ShardScenario story({3, 1});
  story.create();
  for (RegionClient client : {story.client(kA), story.at_leader(kA)}) {
    int tried = 0;
    const auto try_command = [&](const server::Command& command) {
      if (!has_keys(command) || command.name == "move" || command.name == "migrate") return;
      EXPECT_EQ(client.ask(call_on_foo(command)), story.moved_to_b()) << command.name;
      ++tried;
    };
    for (const server::Command* command : server::all_commands()) {
      try_command(*command);
      std::ranges::for_each(command->subcommands, try_command);
    }
    EXPECT_GT(tried, 180);
    EXPECT_EQ(client.ask("DBSIZE"), "0");
  }
}

TEST(ShardCommandTest, KeysOfOneCommandShareASlot) {
  ShardScenario story({3, 1});
  story.create();
  RegionClient client = story.client(kA);
  for (const char* command :
       {"MSET bar 1 foo 2", "MGET bar b", "RENAME bar foo", "COPY bar foo", "SORT bar STORE foo",
        "GEORADIUS bar 0 0 1 km STOREDIST foo", "ZUNIONSTORE bar 1 foo", "EVAL x 2 bar foo",
        "XREAD STREAMS bar foo 0 0", "BLPOP bar foo 0", "SSUBSCRIBE bar foo", "WATCH bar foo",
        "ONCE id DEL bar foo"}) {
    EXPECT_EQ(client.ask(command), kCrossSlot) << command;
  }
  EXPECT_EQ(client.ask("MSET {bar}1 foo {bar}2 x"), "OK");
  EXPECT_EQ(client.ask("RPUSH bar 1"), "1");
  EXPECT_EQ(client.ask("SORT bar BY nosort GET # GET {bar}*"), "[1 foo]");
  EXPECT_THAT(client.ask("SORT bar BY {foo}*"), StartsWith("-ERR BY option of SORT denied"));
  EXPECT_THAT(client.ask("SORT_RO bar GET *{bar}"), StartsWith("-ERR GET option of SORT denied"));
}

TEST(ShardCommandTest, ATransactionHasOneSlot) {
  ShardScenario story({3, 1});
  story.create();
  for (RegionClient client : {story.client(kA), story.at_leader(kA)}) {
    const auto transaction = [&](std::string_view first, std::string_view second) {
      for (const std::string_view each : {std::string_view("MULTI"), first, second})
        client.ask(each);
      return client.ask("EXEC");
    };
    EXPECT_EQ(transaction("SET bar 1", "SET b 1"), kCrossSlot);
    EXPECT_THAT(transaction("SET bar 1", "SET foo 1"), StartsWith("-EXECABORT"));
    EXPECT_THAT(transaction("ONCE id", "FLUSHALL"), HasSubstr("ONCE needs a command with a key"));
    EXPECT_EQ(client.ask("GET bar"), "nil");
    EXPECT_EQ(transaction("SET {bar}1 1", "PING"), "[OK PONG]");
  }
}

TEST(ShardCommandTest, AScriptThatMeetsAnotherShardsKeyIsUndone) {
  ShardScenario story({3, 1});
  story.create();
  RegionClient client = story.client(kA);
  const std::string script = "redis.call('INCR', 'bar') return redis.pcall('INCR', ARGV[1])";
  EXPECT_EQ(client.ask({"EVAL", script, "0", "b"}), "1");
  EXPECT_THAT(client.ask({"EVAL", script, "0", "foo"}), HasSubstr("non local key"));
  EXPECT_EQ(client.ask("GET bar"), "1");
  EXPECT_THAT(client.ask({"EVAL", "redis.call('SELECT', 1)", "0"}), HasSubstr("not allowed"));
  EXPECT_THAT(client.ask({"EVAL", "#!lua flags=no-cluster\nreturn 1", "0"}),
              HasSubstr("no-cluster"));
}

TEST(ShardCommandTest, OnlyDatabaseZeroExists) {
  ShardScenario story({1, 1});
  RegionClient early = story.client(kA, 1);
  story.create();
  for (const char* command : {"SELECT 1", "SWAPDB 0 1", "MOVE bar 1",
                              "COPY bar {bar}2 REPLACE DB 1", "MIGRATE host 1 bar 0 1"}) {
    EXPECT_THAT(story.ask(kA, command), HasSubstr("is not allowed")) << command;
  }
  EXPECT_THAT(early.ask("SET bar 1"), HasSubstr("only database 0"));
  EXPECT_EQ(early.ask("SELECT 0"), "OK");
  EXPECT_EQ(early.ask("COPY bar {bar}2 DB 0"), "0");
}

TEST(ShardCommandTest, CommandsFromBeforeTheCreationAreRedirected) {
  ShardScenario story({3, 1}, without_secret);
  EXPECT_EQ(story.ask(kA, "SET bar 1"), "OK");
  RegionClient blocked = story.client(kA), queueing = story.client(kA);
  EXPECT_EQ(blocked.ask("BLPOP foo 0", 100), "silence");
  queueing.ask("MULTI");
  EXPECT_EQ(queueing.ask("SET foo 1"), "QUEUED");
  for (const size_t site : {kA, kB}) story.set_secret(site, "secret");
  story.create();
  EXPECT_EQ(blocked.answer(), story.moved_to_b());
  EXPECT_EQ(queueing.ask("EXEC"), story.moved_to_b());
  EXPECT_EQ(queueing.ask("GET bar"), "1");
}

TEST(ShardCommandTest, APausedShardRedirectsToAnotherShardsNewLeader) {
  ShardScenario story({3, 3});
  story.create();
  const std::string before = story.moved_to_b();
  EXPECT_EQ(story.ask(kA, "CLIENT PAUSE 60000 WRITE"), "OK");
  story.fail_over(kB);
  story.run_ms(2000);
  EXPECT_NE(story.moved_to_b(), before);
  EXPECT_EQ(story.ask(kA, "SET foo 1"), story.moved_to_b());
  EXPECT_EQ(story.ask(kA, "CLUSTER SLOTS"), story.ask(kB, "CLUSTER SLOTS"));
}

TEST(ShardCommandTest, AShardThatIsDownStaysListedAndStopsNoOther) {
  ShardScenario story({3, 1});
  story.create();
  const std::string slots = story.ask(kA, "CLUSTER SLOTS");
  story.node(kB).crash();
  story.run_ms(3000);
  EXPECT_EQ(story.ask(kA, "CLUSTER SLOTS"), slots);
  EXPECT_THAT(story.ask(kA, "CLUSTER INFO"), StartsWith("cluster_state:ok"));
  EXPECT_THAT(story.ask(kA, "SHARD LIST"),
              HasSubstr("link down error node-21:7000: it cannot be reached"));
  EXPECT_EQ(story.ask(kA, "PUBLISH news x"), "0");
  story.run_ms(6000);  // it waits for a link
  EXPECT_THAT(story.at_leader(kA).ask("INFO shards"), HasSubstr("shard_dropped_messages:1\r"));
  EXPECT_EQ(story.ask(kA, "MSET bar 1 {bar}2 2"), "OK");
  EXPECT_EQ(story.ask(kA, "CLUSTER COUNTKEYSINSLOT 5061"), "2");
  EXPECT_THAT(story.ask(kA, "CLUSTER GETKEYSINSLOT 5061 1"), testing::AnyOf("[bar]", "[{bar}2]"));
  EXPECT_EQ(story.ask(kA, "CLUSTER GETKEYSINSLOT 5062 9"), "[]");
}

TEST(ShardCommandTest, AShardWithAFullDiskRedirectsToAnotherShardsNewLeader) {
  ShardScenario story({1, 3});
  story.create();
  story.node(kA).fill_disk(0);
  EXPECT_THAT(story.client(kA).ask({"SET", "bar", std::string(4 << 20, 'x')}),
              StartsWith("-MISCONF"));
  story.site(kB).leader()->crash();
  story.run_ms(3000);
  ASSERT_TRUE(story.node(kA).node()->log().disk().full());
  EXPECT_EQ(story.ask(kA, "GET foo"), story.moved_to_b());
  EXPECT_EQ(story.ask(kA, "CLUSTER SLOTS"), story.at_leader(kB).ask("CLUSTER SLOTS"));
}

TEST(ShardCommandTest, ALoadingNodeAppearsAsOneOfACluster) {
  ShardScenario story({1, 1});
  story.create();
  story.node(kA).crash();
  story.node(kA).stick_disk(story.federation().world().now_us() + 1'000'000);
  story.node(kA).start();
  RegionClient client(story.federation(), story.node(kA).id());
  EXPECT_EQ(client.ask("READONLY"), "OK");
  EXPECT_THAT(client.ask("INFO cluster"), HasSubstr("cluster_enabled:1"));
  EXPECT_THAT(client.ask("PUBLISH c m"), StartsWith("-LOADING"));
  EXPECT_THAT(client.ask("SSUBSCRIBE foo"), StartsWith("-MOVED"));  // once it has loaded
}

TEST(ShardCommandTest, ARedirectingFollowerForwardsWritesWithoutAKey) {
  ShardScenario story(
      {1, 3}, [](size_t, server::Options& options) { options.follower_writes = "redirect"; });
  story.create();
  EXPECT_EQ(story.ask(kB, "SET foo 1"), story.moved_to_b());
  EXPECT_EQ(story.ask(kB, "FLUSHALL"), "OK");
}

TEST(ShardCommandTest, AMessageThatTwoLeadersPassOnArrivesOnce) {
  ShardScenario story({3, 1},
                      [](size_t, server::Options& options) { options.shard_timeout_ms = 5000; });
  story.create();
  RegionClient publisher = story.client(kA), subscriber = story.client(kB);
  subscriber.ask("HELLO 3");
  subscriber.ask("SUBSCRIBE news");
  // The leader gets the command, but its reply is lost.
  const Endpoint leader = story.site(kA).leader()->id();
  for (const auto& node : story.site(kA).nodes())
    story.federation().cut(leader, node->id(), Federation::kForEver);
  publisher.send({"PUBLISH", "news", "x"});
  story.run_ms(50);
  // This client takes a push for the next reply.
  EXPECT_EQ(subscriber.ask("PING"), "[message news x]");
  story.cut(kA, kB);
  story.site(kA).leader()->crash();
  EXPECT_EQ(publisher.answer(), "0");
  story.run_ms(200);
  // The crash disconnects earlier subscribers, so only a later one could see the second copy.
  RegionClient later = story.client(kB);
  later.ask("HELLO 3");
  later.ask("SUBSCRIBE news");
  story.reconnect();
  story.run_ms(6000);
  EXPECT_EQ(subscriber.ask("PING"), "closed");
  EXPECT_EQ(later.ask("PING"), "PONG");
}

TEST(ShardCommandTest, AMessageOfAnUncommittedWriteReachesNoOtherShard) {
  ShardScenario story({3, 1});
  story.create();
  RegionClient publisher = story.at_leader(kA), subscriber = story.client(kB);
  subscriber.ask("HELLO 3");
  subscriber.ask("SUBSCRIBE news");
  SimulatedNode& leader = *story.site(kA).leader();
  for (const auto& node : story.site(kA).nodes())
    story.federation().cut(leader.id(), node->id(), Federation::kForEver);
  publisher.send({"EVAL", "redis.call('SET', 'bar', 1) redis.call('PUBLISH', 'news', 'x')", "0"});
  story.run_ms(100);
  ASSERT_NE(leader.node()->keyspace().find(0, "bar"), nullptr);
  EXPECT_EQ(subscriber.ask("PING"), "PONG");  // a push would come first
}

TEST(ShardCommandTest, AnotherShardIsShownUnderItsOwnNames) {
  ShardScenario story({1, 3});
  story.create();
  const std::string leader = story.at_leader(kB).ask("CLUSTER MYID");
  const std::string follower = story.ask(kB, "CLUSTER MYID");
  EXPECT_THAT(story.ask(kA, "SHARD LIST"), HasSubstr("id " + story.ask(kB, "CLUSTER MYSHARDID")));
  EXPECT_THAT(story.ask(kA, "CLUSTER SHARDS"), HasSubstr("[8192 16383] nodes [[id " + leader));
  EXPECT_THAT(story.ask(kA, "CLUSTER REPLICAS " + leader), HasSubstr(follower));
  EXPECT_THAT(story.ask(kA, "CLUSTER REPLICAS " + follower), HasSubstr("not a master"));
  EXPECT_EQ(story.ask(kA, "CLUSTER REPLICAS x"), "-ERR Unknown node x");
  EXPECT_EQ(story.ask(kA, "CLUSTER COUNTKEYSINSLOT 16384"), "-ERR Invalid slot");
  EXPECT_THAT(story.ask(kA, "CLUSTER GETKEYSINSLOT -1 1"), StartsWith("-ERR Invalid slot"));
  EXPECT_THAT(story.ask(kA, "CLUSTER ADDSLOTS 1"), HasSubstr("SHARD CREATE"));
  EXPECT_THAT(story.ask(kA, "CLUSTER MEET host 1"), HasSubstr("SHARD ADD"));
}

}  // namespace
}  // namespace kvorum::simulation
