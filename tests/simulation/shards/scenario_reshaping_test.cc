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

TEST(ShardReshapingTest, TheOtherCommandsCanBeInterruptedAtAnyMomentToo) {
  for (int ms = 5; ms < 120; ms += 15) {
    for (const size_t dies : {kA, kB}) {
      SCOPED_TRACE(base::concat(ms, " ms, site ", dies));
      MoveScenario story({3, 3, 1});
      const auto interrupt = [&](std::string_view command) {
        RegionClient client = story.client(kA);
        client.send(words_of(command));
        story.run_ms(ms);
        story.fail_over(dies);
        EXPECT_THAT(client.answer(), Not(testing::AnyOf("silence", HasSubstr("is not empty"))));
        story.run_ms(3000);
      };
      for (const char* command : {"SHARD ADD node-31:7000", "SHARD REBALANCE", "SHARD STOP",
                                  "SHARD DRAIN node-31:7000", "SHARD REMOVE node-31:7000"}) {
        interrupt(command);
        EXPECT_THAT(story.ask(kA, command), testing::AnyOf("OK", StartsWith("["))) << command;
        slot_counts(story);
      }
      EXPECT_EQ(slot_counts(story), "0 8192 8192");
      EXPECT_THAT(story.ask(kB, "SHARD LIST"), Not(HasSubstr("node-31")));
      interrupt("SHARD BACKUP /first");
      EXPECT_THAT(story.ask(kA, "SHARD BACKUP /second"), StartsWith("[[node "));
    }
  }
}

TEST(ShardReshapingTest, AnInterruptedStopCancelsAStuckMoveWhenItIsRepeated) {
  for (int ms = 5; ms < 120; ms += 15) {
    for (const size_t dies : {kA, kB}) {
      SCOPED_TRACE(base::concat(ms, " ms, site ", dies));
      MoveScenario story({3, 3, 1});
      EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
      story.site(kC).set_clocks(60'000'000);
      EXPECT_THAT(story.ask(kA, "SHARD REBALANCE"), StartsWith("[[from"));
      story.client(kA).send({"SHARD", "STOP"});
      story.run_ms(ms);
      story.fail_over(dies);
      EXPECT_EQ(story.await(kA, "SHARD STOP", "OK"), "OK");
      EXPECT_EQ(slot_counts(story), "0 8192 8192");
    }
  }
}

TEST(ShardReshapingTest, ABackupIsNotOrderedAgainOverANewLink) {
  MoveScenario story({1, 3});
  story.site(kB).leader()->stick_disk(story.federation().world().now_us() + 15'000'000);
  RegionClient client = story.client(kA);
  EXPECT_EQ(client.ask("SHARD BACKUP /all", 200), "silence");
  story.fail_over(kB);
  EXPECT_THAT(client.answer(30'000), testing::ContainsRegex("^-TIMEOUT the link to .* was lost"));
}

TEST(ShardReshapingTest, ADrainedShardStaysEmptyUntilItIsAddedOrTheLastOne) {
  MoveScenario story({3, 1, 1});
  EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
  story.ask(kA, "SHARD DRAIN node-11:7000");
  EXPECT_EQ(slot_counts(story), "0 8192 8192");
  story.fail_over(kA);
  EXPECT_EQ(story.await(kB, "SHARD REBALANCE", "["), "[]");
  story.ask(kB, "SHARD DRAIN node-21:7000");
  EXPECT_EQ(slot_counts(story), "0 0 16384");
  story.ask(kB, "SHARD DRAIN node-31:7000");
  EXPECT_EQ(slot_counts(story), "0 8192 8192");
  EXPECT_THAT(story.ask(kA, "SHARD LIST"), HasSubstr("drained 1"));
  EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
  story.ask(kA, "SHARD REBALANCE");
  EXPECT_EQ(slot_counts(story), "5461 5461 5462");
}

TEST(ShardReshapingTest, AFullCacheEvictsToReceiveAllOfAnother) {
  MoveScenario story({1, 1});
  for (const size_t site : {kA, kB}) {
    RegionClient client = story.client(site);
    EXPECT_EQ(client.ask("CONFIG SET maxmemory 1mb maxmemory-policy allkeys-lru"), "OK");
    for (int key = 0; key < 800; ++key)
      client.ask({"SET", std::to_string(key), std::string(4000, 'v')});
  }
  story.ask(kA, "SHARD DRAIN node-11:7000");
  EXPECT_EQ(slot_counts(story), "0 16384");
  EXPECT_THAT(story.node(kB).node()->used_bytes(),
              testing::AllOf(testing::Gt(900'000u), testing::Le(1u << 20)));
}

TEST(ShardReshapingTest, ADrainThatCannotFitEvictsNothingAndIsForgotten) {
  MoveScenario story({1, 1});
  story.repeat(400, "'SET', '{bar}' .. i, string.rep('x', 1000)");
  story.repeat(800, "'SET', '{foo}' .. i, string.rep('x', 1000)", kB);
  story.repeat(100, "'EXPIRE', '{foo}' .. i, 900", kB);
  EXPECT_EQ(story.ask(kA, "CONFIG SET maxmemory-policy volatile-lru"), "OK");
  EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory 1200kb maxmemory-policy volatile-lru"), "OK");
  story.ask(kA, "SHARD DRAIN node-11:7000");
  EXPECT_THAT(story.outcome(), HasSubstr("no room"));
  EXPECT_EQ(story.ask(kB, "DBSIZE"), "800");
  EXPECT_EQ(story.ask(kA, "SHARD REBALANCE"), "[]");
}

TEST(ShardReshapingTest, CommandsThatCannotWorkSayWhy) {
  MoveScenario story({1, 1});
  EXPECT_THAT(story.ask(kA, "SHARD DRAIN node-99:7000"), HasSubstr("no shard has the id or"));
  EXPECT_THAT(story.ask(kA, "SHARD DRAIN node-11:7000 node-21:7000"),
              HasSubstr("no shard would be left"));
  story.site(kB).set_clocks(60'000'000);
  story.ask(kA, "SHARD DRAIN node-11:7000");
  EXPECT_THAT(story.ask(kB, "SHARD BACKUP /all"), StartsWith("-TRYAGAIN Slots are moving"));
}

TEST(ShardReshapingTest, ARemovalAsksAShardThatIsAddedMeanwhile) {
  MoveScenario story({1, 1, 1, 1});
  EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
  story.run_ms(500);
  RegionClient remover = story.client(kA);
  story.node(kA).stick_disk(story.federation().world().now_us() + 500'000);
  remover.send(words_of("SHARD REMOVE node-31:7000"));
  EXPECT_EQ(story.ask(kB, "SHARD ADD node-41:7000"), "OK");
  EXPECT_THAT(remover.answer(), HasSubstr("a shard was added meanwhile"));
  EXPECT_EQ(remover.ask("SHARD REMOVE node-31:7000"), "OK");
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
  EXPECT_EQ(story.ask(kA, "PUBLISH news x"), "0");
  EXPECT_THAT(story.ask(kA, "INFO shards"), HasSubstr("shard_dropped_messages:0\r"));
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

TEST(ShardReshapingTest, ExactlyOneOfARemovalAndAConcurrentMoveSucceeds) {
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

TEST(ShardReshapingTest, ABackupFromBeforeTheSecondShardKeepsItsSlots) {
  ShardScenario story({1, 1});
  for (const char* command :
       {"SHARD CREATE", "SET foo 1", "BACKUP /backup", "SHARD ADD node-21:7000"})
    EXPECT_EQ(story.ask(kA, command), "OK");
  EXPECT_EQ(story.ask(kB, "SHARD DETACH"), "OK");
  story.restart_with(kA, story.copy_files(kA, "/backup"));
  story.run_ms(2000);
  story.create();
  EXPECT_EQ(story.ask(kA, "GET foo"), "1");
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
  const auto totals = [&] {
    uint64_t links = 0, messages = 0, bytes = 0;
    for (const Site& site : story.federation().sites()) {
      server::Shards& shards = shards_of(*site.leader()->node());
      links += shards.leader()->links().all().size();
      messages += shards.counters().received_messages;
      bytes += shards.counters().received_bytes;
    }
    return std::tuple(links, messages, bytes);
  };
  const auto measure = [&](const char* what, const std::function<void()>& work) {
    const int64_t begin_us = world.now_us();
    const auto [links_before, messages_before, bytes_before] = totals();
    work();
    auto [links, messages, bytes] = totals();
    messages -= messages_before;
    bytes -= bytes_before;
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
