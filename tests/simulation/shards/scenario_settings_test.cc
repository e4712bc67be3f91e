// Users, functions and options across shards.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <string>

#include "server/engine/access/access.h"
#include "tests/simulation/shards/move_scenario.h"

namespace kvorum::simulation {
namespace {

Words load_library(int result) {
  return {"FUNCTION", "LOAD", "REPLACE",
          base::concat("#!lua name=app\nredis.register_function('f', function() return ", result,
                       " end)")};
}

TEST(ShardSettingsTest, AnAddedShardGetsTodaysSettings) {
  for (const int nodes : {1, 3}) {
    ShardScenario story({3, nodes});
    EXPECT_EQ(story.ask(kB, "ACL SETUSER gone on >old ~* +@all"), "OK");
    EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory-samples 9"), "OK");
    RegionClient a = story.client(kA);
    for (const char* command : {"SHARD CREATE", "ACL SETUSER default >new",
                                "CONFIG SET maxmemory 50mb", "CONFIG SET max-clock-drift-ms 777"})
      EXPECT_EQ(a.ask(command), "OK") << command;
    EXPECT_EQ(a.ask(load_library(1)), "app");
    EXPECT_EQ(a.ask("SHARD ADD node-21:7000"), "OK");
    story.fail_over(kB);
    story.run_ms(4000);
    RegionClient b = story.client(kB);
    EXPECT_THAT(b.ask("DBSIZE"), StartsWith("-NOAUTH"));
    EXPECT_THAT(b.ask("AUTH gone old"), StartsWith("-WRONGPASS"));
    EXPECT_EQ(b.ask("AUTH new"), "OK");
    EXPECT_EQ(b.ask("FCALL f 0"), "1");
    EXPECT_EQ(b.ask("CONFIG GET maxmemory*"), a.ask("CONFIG GET maxmemory*"));
    EXPECT_EQ(b.ask("CONFIG GET max-clock-drift-ms") == "[max-clock-drift-ms 777]", nodes > 1);
    EXPECT_THAT(a.ask("SHARD LIST"), testing::ContainsRegex("link up.* differs \\]\\]$"));
  }
}

TEST(ShardSettingsTest, ConnectionsFromBeforeAShardGotItsPasswordEnd) {
  ShardScenario story({1, 3});
  RegionClient a = story.client(kA);
  for (const char* command : {"SHARD CREATE", "ACL SETUSER default >new"})
    EXPECT_EQ(a.ask(command), "OK");
  std::deque<RegionClient> early;
  for (const auto& node : story.site(kB).nodes())
    EXPECT_EQ(early.emplace_back(story.federation(), node->id()).ask("PING"), "PONG");
  EXPECT_EQ(a.ask("SHARD ADD node-21:7000"), "OK");
  story.run_ms(500);
  for (RegionClient& client : early) EXPECT_NE(client.ask("PING"), "PONG");
  for (const auto& node : story.site(kB).nodes()) {
    RegionClient client(story.federation(), node->id());
    EXPECT_EQ(client.ask("AUTH new"), "OK");
    EXPECT_EQ(client.ask("FLUSHALL"), "OK");
  }
}

TEST(ShardSettingsTest, ACopiedPasswordHoldsUntilAllNodesHaveANewRequirepass) {
  ShardScenario story({1, 3});
  RegionClient a = story.client(kA);
  for (const char* command :
       {"SHARD CREATE", "CONFIG SET requirepass old", "SHARD ADD node-21:7000"})
    EXPECT_EQ(a.ask(command), "OK");
  for (const auto& node : story.site(kB).nodes()) {
    EXPECT_EQ(story.ask(kB, "AUTH old"), "OK");
    node->set_option("requirepass", "new");
    story.run_ms(500);
  }
  EXPECT_THAT(story.ask(kB, "AUTH old"), StartsWith("-WRONGPASS"));
  EXPECT_EQ(story.ask(kB, "AUTH new"), "OK");
}

TEST(ShardSettingsTest, ACopiedPasswordOutlastsARestartWithTheOldFiles) {
  ShardScenario story({1, 1}, [](size_t site, server::Options& options) {
    options.requirepass = site == kA ? "strong" : "weak";
  });
  RegionClient a = story.client(kA);
  story.site(kB).leader()->set_option("requirepass", "temporary");
  for (const char* command : {"AUTH strong", "SHARD CREATE", "SHARD ADD node-21:7000"})
    EXPECT_EQ(a.ask(command), "OK");
  SimulatedNode& node = *story.site(kB).leader();
  node.crash();
  node.start();
  story.run_ms(3000);
  EXPECT_EQ(story.ask(kB, "AUTH strong"), "OK");
}

TEST(ShardSettingsTest, AligningAnOpenShardEndsItsConnections) {
  MoveScenario story({1, 1});
  story.allow_differences(kB);
  RegionClient a = story.client(kA), early = story.client(kB);
  EXPECT_EQ(early.ask("PING"), "PONG");
  for (const char* command : {"ACL SETUSER default >new", "SHARD ALIGN"})
    EXPECT_EQ(a.ask(command), "OK");
  EXPECT_NE(early.ask("PING"), "PONG");
}

TEST(ShardSettingsTest, KeysThatAreNeverEvictedDoNotMoveIntoACache) {
  MoveScenario story({1, 1});
  EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory 50mb maxmemory-policy volatile-lru"), "OK");
  EXPECT_THAT(story.move(), HasSubstr("may evict the moved keys"));
  EXPECT_EQ(story.ask(kA, "CONFIG SET maxmemory-policy volatile-lru"), "OK");
  EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory-policy allkeys-lru"), "OK");
  EXPECT_THAT(story.move(), HasSubstr("may evict the moved keys"));
  EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory-policy volatile-ttl"), "OK");
  EXPECT_EQ(story.move(), story.kSuccess);
}

TEST(ShardSettingsTest, NoKeyMovesToWeakerProtection) {
  MoveScenario story({1, 3});
  story.allow_differences(kB);
  const std::string user = "ACL SETUSER app reset on >one >two ~app:* %R~log &news:* +@read +set ";
  EXPECT_EQ(story.ask(kA, user), "OK");
  for (const char* weaker : {">three", "nopass", "~other", "~log", "~*", "&*", "&new*", "+del",
                             "+@all -del", "+config|get", "(~* +get)"}) {
    EXPECT_EQ(story.ask(kB, user + weaker), "OK");
    EXPECT_THAT(story.move(), HasSubstr("more rights to the user 'app'")) << weaker;
  }
  for (const char* stricter : {"off ~*", "<one", "-get", "resetkeys ~app:x*", "-@all +set +get"}) {
    EXPECT_EQ(story.ask(kB, user + stricter), "OK");
    EXPECT_EQ(story.move(), story.kSuccess) << stricter;
    EXPECT_EQ(story.ask(kB, user), "OK");
    EXPECT_EQ(story.move(kB, kA), story.kSuccess);
  }
  EXPECT_EQ(story.ask(kB, "ACL SETUSER extra on nopass"), "OK");
  EXPECT_THAT(story.move(), HasSubstr("the user 'extra'"));
  EXPECT_EQ(story.ask(kA, "CONFIG SET shard-allow-differences yes"), "OK");
  EXPECT_EQ(story.move(), story.kSuccess);
}

TEST(ShardSettingsTest, AFollowerWithAnotherPasswordStopsAMoveUntilItIsAligned) {
  MoveScenario story({1, 3});
  story.allow_differences(kB);
  RegionClient a = story.client(kA);
  const std::string move = story.command();
  for (const auto& node : story.site(kB).nodes()) node->set_option("requirepass", "old");
  for (const size_t site : {kA, kB}) story.site(site).leader()->set_option("requirepass", "word");
  story.run_ms(200);
  EXPECT_EQ(a.ask("AUTH word"), "OK");
  EXPECT_EQ(a.ask(move), "OK");
  story.run_ms(1000);
  EXPECT_THAT(a.ask("SHARD LIST"), HasSubstr("the user 'default'"));
  EXPECT_EQ(a.ask("SHARD ALIGN"), "OK");
  EXPECT_THAT(story.ask(kB, "AUTH old"), StartsWith("-WRONGPASS"));
  EXPECT_EQ(a.ask(move), "OK");
  story.run_ms(1000);
  EXPECT_THAT(a.ask("GET bar"), StartsWith("-MOVED"));
}

// Without a secret the log takes no password from the files, so each node has its own.
void without_cluster_secret(size_t /*site*/, server::Options& options) {
  options.cluster_secret.clear();
}

TEST(ShardSettingsTest, ALeaderWithoutRequirepassSpreadsThePasswordOfItsCluster) {
  MoveScenario story({3, 1});
  for (const auto& node : story.site(kA).nodes()) {
    if (!node->leads()) node->set_option("requirepass", "word");
  }
  story.run_ms(200);
  RegionClient a = story.client(kA);
  EXPECT_EQ(a.ask("AUTH word"), "OK");
  EXPECT_EQ(a.ask("SHARD ALIGN"), "OK");
  EXPECT_THAT(story.ask(kB, "DBSIZE"), StartsWith("-NOAUTH"));
  EXPECT_EQ(story.ask(kB, "AUTH word"), "OK");
}

TEST(ShardSettingsTest, ALeaderWhoseFollowersHaveAPasswordDoesNotSpreadItsLackOfOne) {
  MoveScenario story({3, 1}, without_cluster_secret);
  RegionClient a = story.client(kA);
  for (const auto& node : story.site(kA).nodes()) node->set_option("requirepass", "word");
  EXPECT_EQ(a.ask("AUTH word"), "OK");
  story.site(kA).leader()->set_option("requirepass", "");
  story.run_ms(200);
  EXPECT_THAT(a.ask("SHARD ALIGN"), HasSubstr("differ in requirepass"));
}

TEST(ShardSettingsTest, AnOpenShardTakesNoPasswordFromTheOthers) {
  MoveScenario story({1, 3});
  story.allow_differences(kB);
  EXPECT_EQ(story.ask(kB, "ACL SETUSER default >word"), "OK");
  EXPECT_THAT(story.ask(kA, "SHARD ALIGN"), HasSubstr("'default' would need no password"));
  EXPECT_THAT(story.ask(kB, "DBSIZE"), StartsWith("-NOAUTH"));
  RegionClient b = story.client(kB);
  EXPECT_EQ(b.ask("AUTH word"), "OK");
  EXPECT_EQ(b.ask("ACL SETUSER default nopass"), "OK");
  EXPECT_EQ(story.ask(kA, "SHARD ALIGN"), "OK");
}

TEST(ShardSettingsTest, NoShardIsAddedWhileTheAskedNodesDifferInPassword) {
  ShardScenario story({3, 1}, without_cluster_secret);
  RegionClient a = story.client(kA);
  EXPECT_EQ(a.ask("SHARD CREATE"), "OK");
  for (const auto& node : story.site(kA).nodes()) node->set_option("requirepass", "word");
  EXPECT_EQ(a.ask("AUTH word"), "OK");
  story.site(kA).leader()->set_option("requirepass", "");
  story.run_ms(200);
  EXPECT_THAT(a.ask("SHARD ADD node-21:7000"), HasSubstr("its nodes differ in requirepass"));
  EXPECT_THAT(story.ask(kB, "GET bar"), HasSubstr("is not a shard yet"));
  EXPECT_EQ(shard_map_at(*story.site(kA).leader())->shards.size(), 1u);

  story.site(kA).leader()->set_option("requirepass", "word");
  story.run_ms(200);
  EXPECT_EQ(a.ask("SHARD ADD node-21:7000"), "OK");
  EXPECT_THAT(story.ask(kB, "DBSIZE"), StartsWith("-NOAUTH"));
  EXPECT_EQ(story.ask(kB, "AUTH word"), "OK");
}

TEST(ShardSettingsTest, NeitherARemovedShardNorAUserWithoutAclAligns) {
  MoveScenario story({3, 1, 1});
  RegionClient client = story.client(kA);
  for (const char* command : {"SHARD ADD node-31:7000", "SHARD REMOVE node-31:7000",
                              "ACL SETUSER operator on nopass +@all -acl", "AUTH operator any"})
    EXPECT_EQ(client.ask(command), "OK");
  for (int i = 0; i < 2; ++i) EXPECT_THAT(client.ask("SHARD ALIGN"), StartsWith("-NOPERM"));
  EXPECT_THAT(story.ask(kC, "SHARD ALIGN"), StartsWith("-ERR"));
  EXPECT_EQ(story.ask(kA, "AUTH operator any"), "OK");
}

TEST(ShardSettingsTest, ARemovedShardThatStillRunsLosesAWithdrawnUser) {
  MoveScenario story({3, 1, 1});
  for (const char* command : {"ACL SETUSER app on >old +@all", "SHARD ADD node-31:7000",
                              "SHARD REMOVE node-31:7000", "ACL SETUSER app off"})
    EXPECT_EQ(story.ask(kA, command), "OK");
  story.run_ms(3000);
  EXPECT_THAT(story.ask(kC, "AUTH app old"), StartsWith("-WRONGPASS"));
  EXPECT_EQ(story.ask(kC, "ACL SETUSER app on"), "OK");
  story.run_ms(1000);
  EXPECT_THAT(story.ask(kA, "AUTH app old"), StartsWith("-WRONGPASS"));
  EXPECT_EQ(story.ask(kA, "SHARD ALIGN"), "OK");
  EXPECT_THAT(story.ask(kC, "AUTH app old"), StartsWith("-WRONGPASS"));
}

TEST(ShardSettingsTest, AligningEvictsNoKey) {
  MoveScenario story({1, 3});
  story.repeat(200, "'SET', '{foo}' .. i, string.rep('x', 10000)", kB);
  const std::string keys = story.ask(kB, "DBSIZE");
  EXPECT_EQ(story.ask(kA, "CONFIG SET maxmemory 1mb maxmemory-policy allkeys-lru"), "OK");
  EXPECT_EQ(story.ask(kA, "ACL SETUSER app on >word"), "OK");
  EXPECT_THAT(story.ask(kA, "SHARD ALIGN"), HasSubstr("its data exceeds that maxmemory"));
  story.run_ms(1000);
  EXPECT_EQ(story.ask(kB, "DBSIZE"), keys);
  EXPECT_EQ(story.ask(kB, "CONFIG GET maxmemory-policy"), "[maxmemory-policy noeviction]");
  EXPECT_EQ(story.ask(kB, "AUTH app word"), "OK");
  EXPECT_EQ(story.ask(kA, "CONFIG SET maxmemory 9mb"), "OK");
  EXPECT_EQ(story.ask(kA, "SHARD ALIGN"), "OK");
}

TEST(ShardSettingsTest, OnlyAShardWithoutKeysTakesAnotherSpellingOfNumbers) {
  MoveScenario story({3, 3});
  const auto spelled = [&] {
    return story.client(kB).ask({"EVAL", "return redis.call('echo', 19.99)", "0"});
  };
  EXPECT_EQ(story.ask(kA, "CONFIG SET script-numbers 17-digits"), "OK");
  EXPECT_EQ(story.ask(kB, "SET foo 1"), "OK");
  EXPECT_THAT(story.move(), HasSubstr("lacks the sender's script-numbers '17-digits'"));
  EXPECT_THAT(story.ask(kA, "SHARD ALIGN"), HasSubstr("other script-numbers"));
  EXPECT_EQ(spelled(), "19.99");
  EXPECT_EQ(story.ask(kB, "FLUSHALL"), "OK");
  EXPECT_THAT(story.move(), testing::Not(HasSubstr("script-numbers")));
  EXPECT_EQ(spelled(), "19.989999999999998");
}

TEST(ShardSettingsTest, DifferencesAreShownUntilOneCommandEndsThem) {
  MoveScenario story({3, 3});
  story.allow_differences(kB);
  story.client(kA).ask(load_library(1));
  story.client(kB).ask(load_library(2));
  EXPECT_THAT(story.move(), HasSubstr("other code in the function library 'app'"));
  for (const char* command :
       {"ACL SETUSER app", "CONFIG SET maxmemory 50mb", "CONFIG SET write-quorum all"})
    EXPECT_EQ(story.ask(kB, command), "OK");
  story.run_ms(1500);
  EXPECT_THAT(story.ask(kA, "SHARD LIST"),
              HasSubstr("differs users functions options replication"));
  EXPECT_THAT(story.at_leader(kA).ask("INFO shards"), HasSubstr("shard_differing:1"));
  EXPECT_EQ(story.ask(kA, "SHARD ADD node-21:7000"), "OK");
  EXPECT_EQ(story.ask(kB, "FCALL f 0"), "2") << "it has slots";
  EXPECT_EQ(story.ask(kA, "SHARD ALIGN"), "OK");
  EXPECT_THAT(story.at_leader(kA).ask("INFO shards"), HasSubstr("shard_differing:0"));
  EXPECT_EQ(story.ask(kB, "FCALL f 0"), "1");
  EXPECT_EQ(story.move(), story.kSuccess);
}

TEST(ShardSettingsTest, AMemberThatIsDownWithoutThePasswordGetsItFromTheLog) {
  ShardScenario story({1, 3});
  RegionClient a = story.client(kA);
  EXPECT_EQ(a.ask("SHARD CREATE"), "OK");
  story.run_ms(1000);
  const auto& nodes = story.site(kB).nodes();
  SimulatedNode& absent = *nodes[nodes[0]->leads() ? 1 : 0];
  absent.crash();
  story.site(kA).leader()->set_option("requirepass", "word");
  for (const auto& node : nodes) {
    if (node.get() != &absent) node->set_option("requirepass", "word");
  }
  story.run_ms(3000);
  EXPECT_EQ(a.ask("AUTH word"), "OK");
  EXPECT_EQ(a.ask("SHARD ADD " + address_of(story.site(kB).leader()->id())), "OK");
  absent.start();
  story.run_ms(3000);
  EXPECT_FALSE(absent.node()->access().logins().default_is_open());
}

TEST(ShardSettingsTest, EveryMemberNeedsTheSecret) {
  bool in_files = false;
  ShardScenario story({3, 3}, [&](size_t, server::Options& options) {
    options.shard_secret = in_files ? "secret" : "";
  });
  EXPECT_EQ(story.ask(kA, "SHARD CREATE"), "OK");
  in_files = true;
  for (const size_t site : {kA, kB})
    story.site(site).leader()->set_option("shard-secret", "secret");
  const std::string add = "SHARD ADD " + address_of(story.site(kB).leader()->id());
  for (const size_t site : {kA, kB}) {
    EXPECT_THAT(story.ask(kA, add), testing::ContainsRegex("node . has no shard-secret"));
    story.set_secret(site, "secret");
  }
  EXPECT_EQ(story.ask(kA, "SHARD ADD node-21:7000"), "OK");
}

}  // namespace
}  // namespace kvorum::simulation
