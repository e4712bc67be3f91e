// SHARD CREATE and SHARD ADD.
#include "tests/simulation/shards/shard_scenario.h"

namespace kvorum::simulation {
namespace {

TEST(ShardCreationTest, AClusterWithTlsGetsNoPlainLinksByOversight) {
  ShardScenario story(
      {1, 1}, [](size_t site, server::Options& options) { options.tls_replication = site == kB; });
  EXPECT_THAT(story.ask(kA, story.kCreate), HasSubstr("set shard-tls to yes"));
  story.node(kB).set_option("tls-replication", "no");
  story.run_ms(100);
  story.create();
  story.fail_over(kB);
  story.run_ms(3000);
  EXPECT_EQ(story.ask(kA, "SHARD ALIGN"), "OK") << "the links of a running deployment stay";
}

TEST(ShardCreationTest, AClusterWithTlsGetsPlainLinksIfItsOptionsSaySo) {
  ShardScenario story(
      {1, 1}, [](size_t site, server::Options& options) { options.tls_replication = site == kB; });
  EXPECT_THAT(story.ask(kA, story.kCreate), HasSubstr("start them with shard-tls no"));
  // The value stays the default one, but now comes from a file.
  story.node(kB).node()->options().set_origin(*server::OptionTable::find("shard-tls"),
                                              {"kvorum.conf:1"});
  story.create();
  EXPECT_EQ(story.ask(kA, "GET foo"), story.moved_to_b());
}

TEST(ShardCreationTest, AMistakeIsNamedAndChangesNothing) {
  ShardScenario story({3, 1, 1});
  story.set_secret(kC, "different");
  for (const auto& [list, error] : std::vector<std::pair<std::string, std::string>>{
           {"node-11:7000 node-31:7000", "different values of shard-secret"},
           {"node-11:7000 node-99:7000", "no link to node-99:7000"},
           {"node-11:7000 node-12:7000", "the same cluster"},
           {"node-21:7000", "must include this cluster"},
           {"node-11:7000 SLOTS 0 9 node-21:7000 SLOTS 9 16383", "would own slot 9"},
           {"node-11:7000 SLOTS 0 9 node-21:7000 SLOTS 20 16383",
            "no listed cluster would own slots 10-19"},
           {"node-11:7000 SLOTS 0 16384", "from 0 to 16383"},
           {"node-11:7000 SLOTS 0-16383", "pairs"},
           {"node-11:7000 SLOTS", "pairs"},
           {"node-11", "not an address"}}) {
    EXPECT_THAT(story.ask(kA, "SHARD CREATE " + list), HasSubstr(error));
  }
  for (const size_t site : {kA, kB})
    EXPECT_THAT(story.ask(site, "GET bar"), HasSubstr("is not a shard yet"));
  EXPECT_EQ(
      story.ask(kA, "SHARD CREATE node-12:7000 SLOTS 0 9 20 20 node-21:7000 slots 10 19 21 16383"),
      "OK");
  EXPECT_THAT(story.ask(kA, "SHARD LIST"), HasSubstr("voters 3 slots 0-9 20 keys 0"));
}

TEST(ShardCreationTest, NoKeyIsLeftOutOfReach) {
  ShardScenario story({1, 3}, without_secret);
  EXPECT_EQ(story.ask(kB, "MSET foo 1 bar 2"), "OK");
  EXPECT_EQ(story.ask(kB, "SET k 1", 5), "OK");
  EXPECT_THAT(story.ask(kA, ShardScenario::kCreate), HasSubstr("no shard-secret"));
  for (const size_t site : {kA, kB}) story.set_secret(site, "secret");
  EXPECT_THAT(story.ask(kA, ShardScenario::kCreate), HasSubstr("its database 5 has keys"));
  EXPECT_EQ(story.ask(kB, "DEL k", 5), "1");
  EXPECT_EQ(story.ask(kA, ShardScenario::kCreate),
            "-ERR node-21:7000 cannot become a shard: it has keys in slot 5061, which it would not "
            "own. Keys that DROPKEYS would delete: 1");
  EXPECT_EQ(story.ask(kB, "DEL bar"), "1");
  story.create();
  EXPECT_EQ(story.ask(kB, "GET foo"), "1");
}

TEST(ShardCreationTest, AClusterInUseBecomesTheOnlyShardAndGetsAnother) {
  ShardScenario story({3, 3}, without_secret);
  EXPECT_EQ(story.ask(kA, "SHARD CREATE"), "OK");
  EXPECT_EQ(story.ask(kA, "MSET foo 1 bar 2"), "OK");
  EXPECT_THAT(story.at_leader(kA).ask("INFO shards"), HasSubstr("shard_would_refuse:1\r"));
  for (const size_t site : {kA, kB}) story.set_secret(site, "secret");
  for (const char* node : {"21", "22", "23"})
    EXPECT_EQ(story.ask(kA, base::concat("SHARD ADD node-", node, ":7000")), "OK");
  EXPECT_EQ(story.ask(kA, "GET foo"), "1");
  EXPECT_EQ(story.ask(kB, "GET foo"), "-MOVED 12182 " + address_of(story.site(kA).leader()->id()));
  EXPECT_THAT(story.ask(kB, "CLUSTER INFO"), HasSubstr("known_nodes:6\r\ncluster_size:1"));
}

TEST(ShardCreationTest, AShardHasNoWriterBesideItsClients) {
  ShardScenario story({3}, without_secret);
  EXPECT_EQ(story.ask(kA, "SHARD CREATE"), "OK");
  EXPECT_THAT(story.ask(kA, "CONFIG SET divergence merge"), HasSubstr("a shard cannot"));
  EXPECT_THAT(story.at_leader(kA).ask("REPLICAOF node-99 7000"), HasSubstr("a shard cannot"));
  EXPECT_EQ(story.at_leader(kA).ask("CONFIG SET region-name eu region-secret s"), "OK");
  EXPECT_THAT(story.ask(kA, "REGION CREATE"), HasSubstr("a shard cannot"));
  EXPECT_EQ(story.ask(kA, "SHARD DETACH"), "OK");
  EXPECT_EQ(story.ask(kA, "CONFIG SET divergence merge"), "OK");
  EXPECT_THAT(story.ask(kA, "SHARD CREATE"), HasSubstr("it has divergence merge"));
}

TEST(ShardCreationTest, TheOnlyShardCountsTransactionsThatSearch) {
  ShardScenario story({1}, without_secret);
  EXPECT_EQ(story.ask(kA, "SHARD CREATE"), "OK");
  RegionClient client = story.at_leader(kA);
  for (const char* command : {"FT.CREATE i SCHEMA t TAG", "FT.SEARCH i *", "MULTI", "FT._LIST",
                              "EXEC", "MULTI", "FT.SEARCH i *", "EXEC"}) {
    EXPECT_THAT(client.ask(command), testing::Not(testing::StartsWith("-"))) << command;
  }
  EXPECT_THAT(client.ask("INFO shards"), HasSubstr("shard_would_refuse:1\r"));
}

TEST(ShardCreationTest, OptionsDoNotMakeAStandaloneShardMergeOrJoinARegion) {
  ShardScenario story({1, 1});
  story.create();
  EXPECT_THAT(story.ask(kA, "CONFIG SET divergence merge write-quorum 1"),
              HasSubstr("a shard cannot"));
  EXPECT_EQ(story.ask(kA, "CONFIG SET region-join node-99:7000"), "OK");
  EXPECT_EQ(story.ask(kA, "SET bar 1"), "OK");
  EXPECT_EQ(story.ask(kA, "CONFIG GET cluster-enabled"), "[cluster-enabled yes]");
  EXPECT_EQ(
      story.ask(kA, "CONFIG SET cluster-id a cluster-secret s peers 1=node-11:7000,2=node-12:7000"),
      "OK");
  story.node(kA).set_option("divergence", "merge");  // as from its file
  EXPECT_THAT(story.ask(kA, "MEMBER ADD 2 node-12:7000"), HasSubstr("a shard cannot"));
}

TEST(ShardCreationTest, TwoShardsCannotAnnounceOneAddress) {
  ShardScenario story({1, 1},
                      [](size_t, server::Options& options) { options.peers = {"1=node-11:7000"}; });
  EXPECT_THAT(story.ask(kA, story.kCreate), HasSubstr("have node-11:7000 in the option peers"));
}

TEST(ShardCreationTest, AShardOfAnotherDeploymentIsNotTaken) {
  ShardScenario story({1, 1, 1});
  story.create();
  EXPECT_THAT(story.ask(kC, "SHARD CREATE node-31:7000 node-21:7000"),
              HasSubstr("node-31:7000 does not belong"));
  EXPECT_THAT(story.ask(kA, "SHARD CREATE"), HasSubstr("shards that are not listed"));
  EXPECT_EQ(story.ask(kC, "SHARD CREATE"), "OK");
  EXPECT_THAT(story.ask(kC, "SHARD ADD node-21:7000"), HasSubstr("another deployment"));
  EXPECT_THAT(story.ask(kC, "INFO shards"), HasSubstr("shard_count:1"));
}

TEST(ShardCreationTest, CommandsAtTheSameTimeMakeOneDeployment) {
  ShardScenario story({1, 1});
  RegionClient first = story.client(kA), second = story.client(kB);
  first.send(words_of(ShardScenario::kCreate));
  EXPECT_EQ(second.ask("SHARD CREATE node-21:7000 node-11:7000"), "OK");
  EXPECT_EQ(first.answer(), "OK");
  EXPECT_EQ(first.ask("CLUSTER SLOTS"), second.ask("CLUSTER SLOTS"));
}

TEST(ShardCreationTest, TheMapOutlastsAPowerCutWithFsyncNever) {
  ShardScenario story({1, 1, 1, 1}, [](size_t, server::Options& options) {
    options.fsync = storage::FsyncPolicy::kNever;
  });
  for (Site& site : story.federation().sites()) site.stop_following();  // later records are lost
  EXPECT_EQ(story.ask(kA, "SHARD CREATE node-11:7000 node-21:7000 node-31:7000 node-41:7000"),
            "OK");
  for (const size_t site : {kA, kB, kC, kD}) story.node(site).power_cut();
  for (const size_t site : {kA, kB, kC, kD}) {
    story.node(site).start();
    EXPECT_THAT(story.ask(site, "INFO shards"), HasSubstr("shard_slots:4096"));
  }
}

}  // namespace
}  // namespace kvorum::simulation
