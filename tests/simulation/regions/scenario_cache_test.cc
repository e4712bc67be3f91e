// Shared databases as a cache at maxmemory, and commands on keys that have not arrived yet.
#include <gmock/gmock.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/simulation/regions/region_scenario.h"

namespace kvorum::simulation {
namespace {

void fill_cache(RegionScenario& story, size_t site, std::string_view prefix, int count) {
  RegionClient client = story.client(site);
  for (int i = 0; i < count; ++i) {
    client.send({"SET", base::concat(prefix, 1000 + i), std::string(1000, 'x'), "EX", "100000"});
  }
  for (int i = 0; i < count; ++i) ASSERT_EQ(client.answer(), "OK");
}

void configure_cache(RegionScenario& story, const std::string& options) {
  for (const Site& site : story.federation().sites()) {
    EXPECT_EQ(story.ask(site.index(), "CONFIG SET " + options), "OK");
  }
}

size_t cache_bytes(RegionScenario& story, size_t site = kA) {
  return story.site(site).leader()->node()->used_bytes();
}

int cached_keys(RegionScenario& story) { return std::stoi(story.ask(kA, "DBSIZE")); }

TEST(RegionCacheTest, ConflictsAndRequestIdsDoNotCountTowardsMaxmemory) {
  RegionScenario story({1, 1});
  story.form();
  EXPECT_EQ(story.ask(kA, "SET key 1"), "OK");
  configure_cache(story, base::concat("maxmemory ", cache_bytes(story) + 50'000));
  for (int round = 0; round < 6; ++round) {
    story.isolate(kB);
    for (const size_t site : {kA, kB}) {
      const std::string value(20'000, static_cast<char>('a' + 2 * round + static_cast<int>(site)));
      const std::string id = base::concat("id-", round, "-", site);
      EXPECT_THAT(story.client(site).ask(Words{"ONCE", id, "GETSET", "key", value}),
                  testing::Not(testing::StartsWith("-")));
    }
    story.expect_agreement();
  }
  EXPECT_EQ(story.figures(kA).conflicts, 6u);
}

TEST(RegionCacheTest, ALongListOfConflictsRefusesNoWrite) {
  constexpr int kKeys = 20, kRounds = 8;
  RegionScenario story({1, 1});
  story.form();
  const auto write_all = [&](size_t site, char letter) {
    for (int key = 0; key < kKeys; ++key) {
      ASSERT_EQ(story.ask(site, base::concat("SET ", key, " ", std::string(200, letter))), "OK");
    }
  };
  write_all(kA, '-');
  configure_cache(story, base::concat("maxmemory ", cache_bytes(story) + 10'000));
  for (int round = 0; round < kRounds; ++round) {
    story.isolate(kB);
    ASSERT_NO_FATAL_FAILURE(write_all(kA, static_cast<char>('a' + round)));
    ASSERT_NO_FATAL_FAILURE(write_all(kB, static_cast<char>('A' + round)));
    story.expect_agreement();
  }
  EXPECT_EQ(story.figures(kA).conflicts, uint64_t{kKeys} * kRounds);
}

class RegionCachePolicyTest : public testing::TestWithParam<const char*> {};

TEST_P(RegionCachePolicyTest, KeysStayThatAreReadOnlyAtAFollowerBehindAnotherRegion) {
  RegionScenario story({1, 1, 3}, [](RegionPlan& plan) {
    plan.topology = Topology::kStar;
    plan.hub = kB;
  });
  story.form();
  configure_cache(story, base::concat("maxmemory-samples 20 maxmemory-policy ", GetParam()));
  fill_cache(story, kA, "hot", 10);
  story.run_ms(1100);
  fill_cache(story, kA, "cold", 100);
  story.expect_agreement();
  ASSERT_EQ(story.figures(kA).others.at(1).link, "relayed");
  configure_cache(story, base::concat("maxmemory ", cache_bytes(story)));
  Words read = {"TOUCH"};
  for (int i = 0; i < 10; ++i) read.push_back(base::concat("hot", 1000 + i));
  RegionClient reader = story.client(kC);
  for (int round = -2; round < 8; ++round) {
    if (round >= 0) fill_cache(story, kA, base::concat("new", round), 20);
    ASSERT_EQ(reader.ask(read), "10") << "in round " << round;
    story.run_ms(600);
  }
  EXPECT_THAT(cached_keys(story), testing::AllOf(testing::Ge(100), testing::Le(110)));
}

INSTANTIATE_TEST_SUITE_P(ByUse, RegionCachePolicyTest,
                         testing::Values("allkeys-lru", "volatile-lfu"));

TEST(RegionCacheTest, AnEvictionSparesWritesThatItsRegionHasNotSeen) {
  for (const std::string policy : {"allkeys-lru", "volatile-ttl"}) {
    RegionScenario story({1, 1});
    story.form();
    for (const char* command :
         {"MSETEX 3 idle 1 text old n 100 EX 1000", "HSET hash f 1", "EXPIRE hash 1000"}) {
      story.ask(kA, command);
    }
    story.expect_agreement();
    story.isolate(kB);
    EXPECT_EQ(story.ask(kB, "SET text new KEEPTTL"), "OK");
    EXPECT_EQ(story.ask(kB, "INCR n"), "101");
    EXPECT_EQ(story.ask(kB, "HSET hash g 2"), "1");
    story.fail_over(kA);
    EXPECT_EQ(story.await(kA, "CONFIG SET maxmemory 1 maxmemory-policy " + policy, "OK"), "OK");
    EXPECT_EQ(story.await(kA, "DBSIZE", "0"), "0");
    EXPECT_EQ(story.ask(kA, "CONFIG SET maxmemory 0"), "OK");
    story.expect_agreement();
    EXPECT_EQ(story.ask(kA, "MGET idle text n"), "[nil new 101]");
    EXPECT_EQ(story.ask(kA, "HMGET hash f g"), "[1 2]");
    EXPECT_EQ(story.figures(kA).conflicts, 0u);
  }
}

TEST(RegionCacheTest, OneRegionEvictsForAnExcessThatAllHave) {
  RegionScenario story({1, 1, 1});
  story.form();
  fill_cache(story, kA, "old", 100);
  story.expect_agreement();
  configure_cache(story, "maxmemory-policy allkeys-random");
  const size_t limit = cache_bytes(story);
  const auto expect_full = [&] {
    story.run_ms(4000);
    story.expect_agreement();
    EXPECT_LE(cache_bytes(story), limit);
    EXPECT_GE(cached_keys(story), 90);
  };
  fill_cache(story, kB, "new", 100);
  story.expect_agreement();
  std::vector<RegionClient> operators = {story.client(kA), story.client(kB), story.client(kC)};
  for (RegionClient& each : operators) {
    each.send({"CONFIG", "SET", "maxmemory", std::to_string(limit)});
  }
  for (RegionClient& each : operators) EXPECT_EQ(each.answer(), "OK");
  expect_full();
  // Both sides of a cut replace their keys, so together they have too many.
  story.isolate(kB);
  fill_cache(story, kA, "aaa", 200);
  fill_cache(story, kB, "bbb", 200);
  story.run_ms(200);
  story.reconnect();
  expect_full();
}

TEST(RegionCacheTest, ARegionEvictsForWritesOfOneWithoutALimit) {
  RegionScenario story({1, 1});
  story.form();
  fill_cache(story, kA, "old", 50);
  story.expect_agreement();
  // The policy first: without one, the system database counts too.
  EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory-policy allkeys-lru"), "OK");
  const size_t limit = cache_bytes(story, kB);
  EXPECT_EQ(story.ask(kB, base::concat("CONFIG SET maxmemory ", limit)), "OK");
  story.run_ms(1500);
  fill_cache(story, kA, "new", 50);
  story.run_ms(300);
  EXPECT_LE(cache_bytes(story, kB), limit);
  EXPECT_LE(cached_keys(story), 50);
}

TEST(RegionCacheTest, EveryLaterOverwriteOrDeleteActsOnAKeyThatHasNotArrived) {
  struct Case {
    std::string earlier, later, question, answer;
  };
  std::vector<Case> cases;
  for (const char* later :
       {"DEL $", "UNLINK $", "DELEX $", "EXPIRE $ -1", "PEXPIREAT $ 1", "BITOP AND $ none",
        "SINTERSTORE $ none", "SUNIONSTORE $ none", "SDIFFSTORE $ none", "ZINTERSTORE $ 1 none",
        "ZUNIONSTORE $ 1 none", "ZDIFFSTORE $ 1 none", "ZRANGESTORE $ none 0 1",
        "SORT none STORE $", "GEORADIUS none 0 0 1 m STORE $",
        "GEORADIUSBYMEMBER none m 1 m STORE $", "GEOSEARCHSTORE $ none FROMLONLAT 0 0 BYRADIUS 1 m",
        "SET $ v PXAT 1"}) {
    cases.push_back({"SET $ v", later, "EXISTS $", "0"});
  }
  cases.push_back({"HSET $ f 1 g 2", "HDEL $ f", "HKEYS $", "[g]"});
  for (const char* later : {"PERSIST $", "GETSET $ w"}) {
    cases.push_back({"SET $ v EX 1000", later, "TTL $", "-1"});
  }
  cases.push_back({"SET $ v", "EXPIREAT $ 9000000000", "EXPIRETIME $", "9000000000"});
  // A read that answers nil changes nothing.
  for (const char* later : {"GETDEL $", "GETEX $ PXAT 1", "GETEX $ EXAT 9000000000"}) {
    cases.push_back({"SET $ v", later, "TTL $", "-1"});
  }
  cases.push_back({"SET $ v EXAT 9000000000", "GETEX $ PERSIST", "EXPIRETIME $", "9000000000"});
  for (const char* later : {"HGETDEL $ FIELDS 1 f", "HGETEX $ PXAT 1 FIELDS 1 f"}) {
    cases.push_back({"HSET $ f 1", later, "HKEYS $", "[f]"});
  }
  // Conditions are judged where the command runs, and an invalid expiry is none.
  for (const char* later : {"DELEX $ IFEQ v", "DELIFEQ $ v", "EXPIRE $ -1 LT", "GETEX $ EX 0"}) {
    cases.push_back({"SET $ v", later, "TTL $", "-1"});
  }
  cases.push_back({"SADD $ m n", "SREM $ m", "SMEMBERS $", "[n]"});
  cases.push_back({"ZADD $ 1 m 2 n", "ZREM $ m", "ZRANGE $ 0 -1", "[n]"});

  RegionScenario story({1, 1});
  story.form();
  const auto ask = [&](size_t site, std::string command, const Case& each) {
    return story.ask(
        site, command.replace(command.find('$'), 1, base::concat("key", &each - cases.data())));
  };
  story.isolate(kB);
  for (const Case& each : cases) ask(kA, each.earlier, each);
  story.run_ms(100);
  for (const Case& each : cases) {
    EXPECT_THAT(ask(kB, each.later, each), testing::Not(testing::StartsWith("-"))) << each.later;
  }
  story.expect_agreement();
  for (const Case& each : cases) EXPECT_EQ(ask(kA, each.question, each), each.answer) << each.later;
}

TEST(RegionCacheTest, ADeleteOfAMissingKeyIsNoChangeForWatch) {
  RegionScenario story({1, 1});
  story.form();
  RegionClient client = story.client(kA);
  EXPECT_EQ(client.ask("WATCH key"), "OK");
  EXPECT_EQ(story.ask(kA, "DEL key"), "0");
  EXPECT_EQ(story.ask(kA, "EXPIRE key 10"), "0");
  EXPECT_EQ(client.ask("MULTI"), "OK");
  EXPECT_EQ(client.ask("EXEC"), "[]");
}

}  // namespace
}  // namespace kvorum::simulation
