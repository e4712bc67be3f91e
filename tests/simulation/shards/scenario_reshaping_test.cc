// SHARD REBALANCE, DRAIN, STOP, REMOVE and BACKUP.
#include <cstdio>

#include "tests/simulation/shards/move_scenario.h"
#include "tests/simulation/shards/ownership_checker.h"
#include "tests/simulation/shards/slot_clients.h"

namespace kvorum::simulation {
namespace {

// Once nothing moves, such as "5461 5461 5462"; sorted.
std::string slot_counts(ShardScenario& story) {
  std::multiset<size_t> counts;
  const auto rests = [&] {
    counts.clear();
    for (const Site& site : story.federation().sites()) {
      if (site.leaves) continue;
      const storage::ShardMap* const map =
          site.leader() != nullptr ? shard_map_at(*site.leader()) : nullptr;
      if (map == nullptr || map->current_move() != nullptr || map->hides_keys) return false;
      counts.insert(map->slots_of(map->self).count());
    }
    return true;
  };
  EXPECT_TRUE(story.eventually(rests, 60'000));
  story.run_ms(100);
  std::string text;
  for (const size_t count : counts) text += base::concat(text.empty() ? "" : " ", count);
  return text;
}

TEST(ShardReshapingTest, OneShardGrowsToFourAndShrinksToTwoUnderLoad) {
  ShardScenario story({3, 3, 1, 1});
  OwnershipChecker owners(story.federation());
  SlotClients clients(story.federation());
  EXPECT_EQ(story.ask(kA, "SHARD CREATE"), "OK");
  clients.start();
  story.run_ms(500);
  for (const char* added : {"21", "31", "41"})
    EXPECT_EQ(story.ask(kA, base::concat("SHARD ADD node-", added, ":7000")), "OK");
  const std::string plan = story.ask(kB, "SHARD REBALANCE DRYRUN");
  EXPECT_EQ(slot_counts(story), "0 0 0 16384");
  EXPECT_EQ(story.ask(kC, "SHARD REBALANCE"), plan);
  EXPECT_EQ(story.ask(kA, "SHARD REBALANCE"), "[]");
  EXPECT_EQ(slot_counts(story), "4096 4096 4096 4096");
  EXPECT_THAT(story.ask(kA, "SHARD REMOVE node-31:7000"), HasSubstr("see SHARD DRAIN"));
  EXPECT_THAT(story.ask(kA, "SHARD DRAIN node-31:7000 node-41:7000"),
              HasSubstr("[from node-31:7000"));
  EXPECT_EQ(slot_counts(story), "0 0 8192 8192");
  EXPECT_THAT(story.ask(kC, "SHARD REMOVE node-31:7000"), HasSubstr("to a shard that stays"));
  EXPECT_EQ(story.ask(kA, "SHARD REMOVE node-31:7000"), "OK");
  EXPECT_EQ(story.ask(kB, "SHARD REMOVE " + story.ask(kD, "CLUSTER MYSHARDID")), "OK");
  clients.finish();
  ASSERT_TRUE(story.eventually([&] { return clients.finished(); }));
  Result result;
  clients.judge(result);
  EXPECT_GT(result.operations, 100u);
  story.run_ms(200);
  EXPECT_THAT(story.ask(kC, "INFO shards"), HasSubstr("shard_state:removed"));
  EXPECT_THAT(story.ask(kB, "CLUSTER NODES"), Not(HasSubstr("node-31")));
  EXPECT_EQ(story.ask(kA, "SHARD REBALANCE"), "[]");
}

TEST(ShardReshapingTest, ARebalancingThatIsInterruptedAtAnyMomentIsFinishedByRepeatingIt) {
  for (int ms = 5; ms < 200; ms += 15) {
    for (const size_t dies : {kA, kB, kC}) {
      MoveScenario story({3, 3, 1});
      EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
      story.client(kA).send({"SHARD", "REBALANCE"});
      story.run_ms(ms);
      story.fail_over(dies);
      EXPECT_THAT(story.await(kB, "SHARD REBALANCE", "["), StartsWith("["));
      EXPECT_EQ(slot_counts(story), "5461 5461 5462") << ms << " ms, site " << dies;
    }
  }
}

TEST(ShardReshapingTest, APlanIsTriedUntilItIsStoppedAndADeadShardCanBeRemoved) {
  MoveScenario story({1, 1, 1});
  EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
  story.site(kC).set_clocks(60'000'000);
  story.ask(kA, "SHARD REBALANCE");
  story.run_ms(20'000);
  EXPECT_THAT(story.ask(kC, "SHARD LIST"),
              testing::ContainsRegex("failures 1[0-9] error the receiver's clock"));
  story.outsider(kC).nodes().front()->crash();
  EXPECT_THAT(story.ask(kA, "SHARD REBALANCE"), HasSubstr("node-31:7000 does not answer"));
  EXPECT_THAT(story.ask(kA, "SHARD REMOVE node-31:7000"), HasSubstr("takes part in a move"));
  EXPECT_THAT(story.ask(kA, "SHARD STOP"), HasSubstr("node-31:7000 does not answer"));
  EXPECT_EQ(slot_counts(story), "8192 8192");
  for (const size_t site : {kA, kA, kB})
    EXPECT_EQ(story.ask(site, "SHARD REMOVE node-31:7000"), "OK");
  EXPECT_EQ(story.ask(kB, "SHARD STOP"), "OK");
}

TEST(ShardReshapingTest, ARemovedShardReturnsWithItsDiskOrWithAnEmptyOne) {
  MoveScenario story({1, 1, 1});
  for (const bool wiped : {false, false, true}) {
    if (wiped) story.restart_with(kC, {});
    story.site(kC).leaves = false;
    story.run_ms(2000);
    EXPECT_EQ(story.ask(kB, "SHARD ADD node-31:7000"), "OK");
    story.ask(kB, "SHARD REBALANCE");
    EXPECT_EQ(slot_counts(story), "5461 5461 5462");
    story.ask(kA, "SHARD DRAIN node-31:7000");
    EXPECT_EQ(slot_counts(story), "0 8192 8192");
    EXPECT_EQ(story.ask(kA, "SHARD REMOVE node-31:7000"), "OK");
  }
}

TEST(ShardReshapingTest, OfARemovalAndAMoveToThatShardAtMostOneSucceeds) {
  std::set<std::string> outcomes;
  for (int ms = 0; ms < 120; ms += 8) {
    MoveScenario story({1, 1, 1});
    EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
    story.run_ms(500);
    const std::string move = story.command(kC);
    RegionClient remover = story.client(kB);
    remover.send(words_of("SHARD REMOVE node-31:7000"));
    story.run_ms(ms);
    // The mark is late, so that the move can overtake it.
    story.federation().cut(story.site(kB), story.site(kA),
                           story.federation().world().now_us() + 400'000);
    story.ask(kA, move);
    const std::string reply = remover.answer();
    const bool moved = !slot_counts(story).starts_with("0 ");
    EXPECT_NE(reply == "OK", moved) << ms << " ms: " << reply;
    EXPECT_EQ(story.ask(kB, "CLUSTER NODES").find("node-31") != std::string::npos, moved);
    outcomes.insert(reply);
  }
  EXPECT_GE(outcomes.size(), 3u) << "before the mark, after it, and OK";
}

TEST(ShardReshapingTest, AnyShardShowsTheProgressOfAMove) {
  MoveScenario story({1, 1});
  story.repeat(8000, "'SET', '{bar}' .. i, string.rep('x', 1000)");
  story.begin_and_reach(MoveScenario::Step::kCopying);
  ASSERT_TRUE(story.federation().run_until(
      [&] { return story.node(kB).node()->keyspace().size(0) > 3000; }, 5'000'000, 0));
  EXPECT_EQ(story.ask(kB, "CLIENT PAUSE 9000 WRITE"), "OK");
  story.run_ms(3000);
  EXPECT_THAT(
      story.ask(kB, "SHARD LIST"),
      testing::ContainsRegex("slots 5061 state copying percent [3-6][0-9] seconds-left [1-6] "));
}

TEST(ShardReshapingTest, AllShardsAreRestoredFromOneCommandsBackups) {
  MoveScenario story({1, 1});
  EXPECT_EQ(story.ask(kA, "SET bar 1"), "OK");
  EXPECT_EQ(story.ask(kA, "SET b 2"), "OK");
  EXPECT_EQ(story.move(), story.kSuccess);
  EXPECT_THAT(story.ask(kA, "SHARD BACKUP here"), HasSubstr("absolute path"));
  const std::string reply = story.ask(kA, "SHARD BACKUP /all");
  EXPECT_THAT(story.ask(kB, "SHARD BACKUP /all"), HasSubstr("is not empty"));
  for (const size_t site : {kA, kB}) {
    const std::string directory = "/all/" + story.ask(site, "CLUSTER MYSHARDID");
    EXPECT_THAT(reply, HasSubstr(directory));
    story.restart_with(site, story.copy_files(site, directory));
  }
  story.run_ms(500);
  story.create();
  EXPECT_EQ(story.ask(kB, "GET bar") + story.ask(kA, "GET b"), "12");
}

TEST(ShardReshapingTest, ABackupMayTakeLongButNoSlotMayMoveMeanwhile) {
  for (const bool moves : {false, true}) {
    MoveScenario story({3, 1, 1});
    EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
    story.run_ms(500);
    story.node(kC).stick_disk(story.federation().world().now_us() + 15'000'000);
    RegionClient client = story.client(kA);
    EXPECT_EQ(client.ask("SHARD BACKUP /all", 1000), "silence");
    if (moves) story.move();
    EXPECT_THAT(client.answer(30'000),
                StartsWith(moves ? "-ERR slots have begun to move" : "[[node "));
  }
}

// It prints the figures of docs/internals/shard-protocol.md.
TEST(ShardScaleCampaignTest, AHundredShardsGrowByOne) {
  constexpr size_t kShards = 100;
  ShardScenario story(std::vector<int>(kShards + 1, 1),
                      [](size_t, server::Options& options) { options.shard_timeout_ms = 5000; });
  const OwnershipChecker owners(story.federation());
  World& world = story.federation().world();
  const auto measure = [&](const char* what, const std::function<void()>& work) {
    uint64_t links = 0, messages = 0, bytes = 0;
    const auto count = [&](uint64_t sign) {
      links = 0;
      for (const Site& site : story.federation().sites()) {
        server::Shards& shards = shards_of(*site.leader()->node());
        links += shards.leader()->links().all().size();
        messages += sign * shards.counters().received_messages;
        bytes += sign * shards.counters().received_bytes;
      }
    };
    const int64_t begin_us = world.now_us();
    count(UINT64_MAX);
    work();
    count(1);
    std::puts(base::concat(what, ": ", links / 2, " links, ", messages, " messages, ", bytes / 1000,
                           " kB, ", (world.now_us() - begin_us) / 1000, " ms")
                  .c_str());
    return messages;
  };
  Words create = {"SHARD", "CREATE"};
  for (size_t site = 0; site < kShards; ++site) create.push_back(address_of(endpoint_of(site, 1)));
  measure("create", [&] { EXPECT_EQ(story.client(kA).ask(create, 60'000), "OK"); });
  story.run_ms(2000);
  EXPECT_EQ(measure("idle", [&] { story.run_ms(1000); }), 0u);
  measure("grow", [&] {
    EXPECT_EQ(story.ask(kA, "SHARD ADD " + address_of(endpoint_of(kShards, 1))), "OK");
    EXPECT_THAT(story.ask(kA, "SHARD REBALANCE"), StartsWith("[[from"));
    EXPECT_TRUE(story.eventually([&] { return owners.is_even() && owners.at_rest(); }, 120'000));
  });
  story.run_ms(100);
  EXPECT_TRUE(story.ask(kB, "CLUSTER SLOTS") == story.ask(kShards, "CLUSTER SLOTS"));
}

}  // namespace
}  // namespace kvorum::simulation
