// Wiped and restored shards serve nothing, and can be replaced.
#include "tests/simulation/shards/shard_scenario.h"

namespace kvorum::simulation {
namespace {

ShardScenario::Files back_up(ShardScenario& story, size_t site) {
  EXPECT_EQ(story.ask(site, "BACKUP /backup"), "OK");
  return story.copy_files(site, "/backup");
}

TEST(ShardLossTest, AWipedShardServesNothingUntilItIsReplaced) {
  ShardScenario story({3, 1});
  story.create();
  EXPECT_EQ(story.ask(kA, "SET bar 1"), "OK");
  story.isolate(kB);
  story.restart_with(kB, {});
  EXPECT_THAT(story.ask(kB, "SET bar 2"), StartsWith("-CLUSTERDOWN"));
  story.reconnect();
  story.run_ms(3000);
  EXPECT_THAT(story.ask(kB, "GET foo"), HasSubstr("address of a shard, but not its data"));
  EXPECT_THAT(story.ask(kB, "CLUSTER SLOTS"), StartsWith("-CLUSTERDOWN"));
  EXPECT_THAT(story.ask(kA, "SHARD LIST"), HasSubstr("has lost the shard's data"));
  EXPECT_THAT(story.ask(kA, ShardScenario::kCreate), HasSubstr("does not belong"));
  EXPECT_THAT(story.ask(kB, "SHARD CREATE"), HasSubstr("list all shards"));
  EXPECT_THAT(story.ask(kA, "SHARD ADD node-21:7000"), HasSubstr("has the address of a shard"));

  EXPECT_EQ(story.ask(kA, "SHARD DETACH"), "OK");
  EXPECT_THAT(story.ask(kB, ShardScenario::kCreate), HasSubstr("would own slots 8192-16383"));
  EXPECT_THAT(story.ask(kB, "SHARD CREATE node-11:7000 SLOTS 0 8190 node-21:7000 SLOTS 8191 16383"),
              HasSubstr("still serves slot 8191"));
  EXPECT_EQ(story.ask(kA, "GET bar"), "1");
  EXPECT_EQ(story.ask(kB, "SHARD CREATE node-11:7000 node-21:7000 SLOTS 8192 16383"), "OK");
  EXPECT_EQ(story.ask(kB, "SET foo 1"), "OK");
}

TEST(ShardLossTest, ARestoredShardIsStoppedAndKeepsItsSlotsInANewDeployment) {
  ShardScenario story({1, 1});
  story.create();
  EXPECT_EQ(story.ask(kB, "SET foo old"), "OK");
  story.restart_with(kB, back_up(story, kB));
  for (const char* command : {"GET foo", "GET bar", "FLUSHALL", "EVAL x 0"})
    EXPECT_THAT(story.ask(kB, command), StartsWith("-CLUSTERDOWN This shard was restored"));
  EXPECT_THAT(story.ask(kA, ShardScenario::kCreate), HasSubstr("or was restored"));
  EXPECT_EQ(story.ask(kA, "SHARD DETACH"), "OK");
  EXPECT_EQ(story.ask(kA, "SHARD CREATE node-21:7000 node-11:7000"), "OK");
  EXPECT_EQ(story.ask(kB, "GET foo"), "old");
}

TEST(ShardLossTest, TheOldNodesOfAReplacedShardStop) {
  for (const bool from_backup : {false, true}) {
    ShardScenario story({1, 1, 1});
    story.create();
    // A standalone node's backup has the id of the shard that it replaces.
    if (from_backup) story.restart_with(kC, back_up(story, kB));
    story.isolate(kB);
    story.run_ms(15'000);  // until its links have timed out
    EXPECT_EQ(story.ask(kA, "SHARD DETACH"), "OK");
    EXPECT_EQ(story.ask(kA, "SHARD CREATE node-11:7000 node-31:7000 SLOTS 8192 16383"), "OK");
    story.reconnect();
    EXPECT_THAT(story.await(kB, "SET foo lost", "-CLUSTERDOWN"), HasSubstr("another one owns"));
    story.run_ms(2000);
    EXPECT_EQ(story.ask(kA, "SET bar 1"), "OK");
    EXPECT_EQ(story.ask(kC, "SET foo 1"), "OK");
  }
}

TEST(ShardLossTest, ABackupFromBeforeTheCreationDoesNotPassForTheShard) {
  bool has_secret = false;
  ShardScenario story({1, 1}, [&](size_t, server::Options& options) {
    options.shard_secret = has_secret ? "secret" : "";
  });
  EXPECT_EQ(story.ask(kB, "SET foo old"), "OK");
  const ShardScenario::Files early = back_up(story, kB);
  has_secret = true;
  for (const size_t site : {kA, kB}) story.set_secret(site, "secret");
  story.create();
  story.isolate(kB);
  story.restart_with(kB, early);
  for (int start = 0; start < 2; ++start) {
    EXPECT_THAT(story.ask(kB, "SET bar lost"), HasSubstr("was restored from a backup"));
    EXPECT_EQ(story.ask(kB, "CLUSTER COUNTKEYSINSLOT 12182"), "1");
    story.run_ms(2000);
    story.fail_over(kB);
  }
  story.reconnect();
  EXPECT_THAT(story.await(kB, "GET foo", "-CLUSTERDOWN This cluster has the address"),
              HasSubstr("not its data"));
  EXPECT_THAT(story.ask(kA, ShardScenario::kCreate), HasSubstr("or was restored"));
}

TEST(ShardLossTest, ABackupFromBeforeTheCreationServesAgainAsTheOnlyShard) {
  ShardScenario story({1}, without_secret);
  EXPECT_EQ(story.ask(kA, "SET foo old"), "OK");
  const ShardScenario::Files early = back_up(story, kA);
  story.set_secret(kA, "secret");
  EXPECT_EQ(story.ask(kA, "GET foo"), "old") << "it was not restored";
  story.restart_with(kA, early);
  EXPECT_THAT(story.ask(kA, "GET foo"), StartsWith("-CLUSTERDOWN"));
  for (const char* command : {"SHARD CREATE", "SHARD DETACH"}) {
    EXPECT_EQ(story.ask(kA, command), "OK");
    EXPECT_EQ(story.ask(kA, "GET foo"), "old");
  }
}

TEST(ShardLossTest, AnEarlyBackupThatRanWithoutTheSecretKeepsServingWhenItGetsOne) {
  ShardScenario story({1}, without_secret);
  EXPECT_EQ(story.ask(kA, "SET foo old"), "OK");
  const auto early = back_up(story, kA);
  story.set_secret(kA, "secret");
  story.restart_with(kA, early);
  story.run_ms(2000);
  EXPECT_THAT(story.ask(kA, "GET foo"), StartsWith("-CLUSTERDOWN"));
  for (const char* secret : {"", "secret"}) {
    story.set_secret(kA, secret);
    story.run_ms(2000);
    EXPECT_EQ(story.ask(kA, "GET foo"), "old");
  }
}

TEST(ShardLossTest, AWipedShardIsStoppedEvenIfItFollowsItsOldSource) {
  ShardScenario story({1, 1});
  story.create();
  story.isolate(kB);
  story.restart_with(kB, {});
  EXPECT_EQ(story.ask(kB, "REPLICAOF node-99 7000"), "OK");
  story.reconnect();
  story.run_ms(3000);
  EXPECT_THAT(story.ask(kB, "INFO shards"), HasSubstr("shard_state:lost"));
}

TEST(ShardLossTest, AMovedDirectoryAndAWipedFollowerAreNoLoss) {
  ShardScenario story({3, 1});
  story.create();
  EXPECT_EQ(story.ask(kA, "SET bar 1"), "OK");
  EXPECT_EQ(story.ask(kB, "SET foo 2"), "OK");
  story.node(kB).crash();
  story.restart_with(kB, story.copy_files(kB, "data"));
  EXPECT_EQ(story.ask(kB, "GET foo"), "2");

  SimulatedNode& follower = *story.site(kA).nodes().at(story.node(kA).leads() ? 1 : 0);
  follower.crash();
  follower.wipe();
  follower.start();
  ASSERT_TRUE(story.federation().run_until([&] { return follower.loaded(); }, 5'000'000, 0));
  EXPECT_EQ(RegionClient(story.federation(), follower.id()).ask("INCR bar"), "2");
}

TEST(ShardLossTest, AStandaloneShardKeepsItsAddressWithoutTheOptionPeers) {
  bool forgets = false;
  ShardScenario story({1, 1}, [&](size_t, server::Options& options) {
    if (forgets) options.peers.clear();
  });
  story.create();
  forgets = true;
  story.fail_over(kB);
  story.run_ms(3000);
  EXPECT_EQ(story.ask(kA, "GET foo"), story.moved_to_b());
}

}  // namespace
}  // namespace kvorum::simulation
