// Moves that are interrupted or refused.
#include "storage/log/wal.h"
#include "tests/simulation/shards/move_scenario.h"

namespace kvorum::simulation {
namespace {

using Step = MoveScenario::Step;

constexpr std::array kMoveSteps = {Step::kBegun, Step::kCopying,  Step::kPaused,
                                   Step::kReady, Step::kReleased, Step::kOwned};

// The replies of the shards that do not redirect the command.
std::string ask_owner(MoveScenario& story, std::string_view command) {
  std::string replies;
  for (const size_t site : {kA, kB}) {
    if (const std::string reply = story.ask(site, command); !reply.starts_with("-MOVED"))
      replies += reply;
  }
  return replies;
}

TEST(ShardMoveFaultTest, EitherLeaderMayDieAtAnyStep) {
  // At the first step, even the command may be lost.
  for (const Step step : std::span(kMoveSteps).subspan(1)) {
    for (const size_t site : {kA, kB}) {
      SCOPED_TRACE(base::concat("step ", static_cast<int>(step), ", site ", site));
      MoveScenario story({3, 3});
      EXPECT_EQ(story.ask(kA, "SET bar 1"), "OK");
      story.begin_and_reach(step);
      story.fail_over(site);
      EXPECT_EQ(story.outcome(), story.kSuccess);
      EXPECT_EQ(story.ask(kB, "GET bar"), "1");
    }
  }
}

TEST(ShardMoveFaultTest, ANewLeaderCopiesAgainThoughTheReceiverIsReady) {
  MoveScenario story({3, 1});
  story.get_stuck_at(Step::kReady);
  story.fail_over(kA);
  EXPECT_EQ(story.await(kA, "SET bar late", "OK"), "OK");
  story.reconnect();
  EXPECT_EQ(story.outcome(), story.kSuccess);
  EXPECT_EQ(story.ask(kB, "GET bar"), "late");
}

TEST(ShardMoveFaultTest, APowerCutWithFsyncNeverLeavesOneOwner) {
  for (const Step step : {Step::kReleased, Step::kOwned}) {
    for (const int nodes : {1, 3}) {
      MoveScenario story({nodes, nodes}, [](size_t, server::Options& options) {
        options.fsync = storage::FsyncPolicy::kNever;
      });
      EXPECT_EQ(story.ask(kA, "SET bar 1"), "OK");
      story.begin_and_reach(step);
      // The side whose record the other one has just relied on.
      Site& site = story.site(step == Step::kOwned ? kA : kB);
      site.stop_following();
      int synced = 0;
      for (const auto& each : site.nodes())
        synced += each->node()->log().wal().synced() >= site.committed();
      EXPECT_GT(synced, nodes / 2);
      for (const auto& each : site.nodes()) {
        each->power_cut();
        each->restart_after(1000);
      }
      EXPECT_EQ(story.outcome(), story.kSuccess);
      EXPECT_EQ(ask_owner(story, "GET bar"), "1");
    }
  }
}

TEST(ShardMoveFaultTest, ASilentReceiverHoldsClientsOnlyForThePause) {
  MoveScenario story({1, 1});
  EXPECT_EQ(story.ask(kA, "SET bar 1"), "OK");
  story.get_stuck_at(Step::kReady);
  RegionClient client = story.client(kA);
  EXPECT_EQ(client.ask("INCR bar", 250), "silence");
  EXPECT_EQ(client.answer(100), "2");
  EXPECT_THAT(story.ask(kA, "CLUSTER GETSLOTMIGRATIONS"),
              HasSubstr("not ready within shard-pause-ms"));
  story.run_ms(15'000);
  story.reconnect();
  EXPECT_THAT(story.outcome(), StartsWith("failed message there is no link"));
  EXPECT_EQ(ask_owner(story, "GET bar"), "2");
}

// The whole copy fits into the window, so the sender is done with its walk long before the receiver
// confirms anything. A pause that began by a timer would run out meanwhile.
TEST(ShardMoveFaultTest, AStalledMachineDelaysAMoveButCostsNoAttempt) {
  constexpr int64_t kStallUs = 2'000'000;
  for (const auto& [site, only_disk] : {std::pair{kB, true}, {kB, false}, {kA, false}}) {
    SCOPED_TRACE(base::concat("site ", site, only_disk ? ", its disk" : ", its process"));
    MoveScenario story({1, 1},
                       [](size_t, server::Options& options) { options.shard_timeout_ms = 10'000; });
    for (const char* part : {"x", "y", "z"})
      story.repeat(5000, base::concat("'SET', '{bar}", part, "' .. i, string.rep('v', 20)"));
    RegionClient client = story.client(kA);
    story.begin_and_reach(Step::kCopying);
    const auto has_begun_to_send = [&] {
      const auto* const copy = shards_of(*story.node(kA).node()).leader()->outgoing();
      return copy != nullptr && copy->confirmed_bytes().has_value();
    };
    ASSERT_TRUE(story.federation().run_until(has_begun_to_send, 1'000'000, /*poll_us=*/0));
    if (only_disk) {
      story.node(site).stick_disk(story.federation().world().now_us() + kStallUs);
    } else {
      story.node(site).pause(kStallUs);
    }
    for (int i = 1; site == kB && i <= 10; ++i) {
      story.run_ms(100);
      EXPECT_EQ(client.ask("INCR {bar}x0", 50), std::to_string(i)) << "the sender has paused";
    }
    EXPECT_EQ(story.outcome(), story.kSuccess);
    EXPECT_EQ(shard_map_at(story.node(kA))->attempt, 1u);
    EXPECT_EQ(story.ask(kB, "DBSIZE"), site == kB ? "15001" : "15000");
  }
}

TEST(ShardMoveFaultTest, AnEmptyBloomFilterNeedsTheRoomOfItsBitmap) {
  MoveScenario story({1, 1});
  ASSERT_EQ(story.ask(kA, "BF.RESERVE bar 0.01 2000000"), "OK");
  ASSERT_EQ(story.ask(kB, "SET foo kept"), "OK");
  for (const std::string policy : {"noeviction", "allkeys-lru"}) {
    EXPECT_EQ(story.ask(kA, "CONFIG SET maxmemory-policy " + policy), "OK");
    EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory 2mb maxmemory-policy " + policy), "OK");
    EXPECT_EQ(story.move(), "failed message the receiver has no room within maxmemory");
    EXPECT_EQ(story.ask(kB, "KEYS *"), "[foo]");
  }
  EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory 4mb"), "OK");
  EXPECT_EQ(story.move(), story.kSuccess);
}

TEST(ShardMoveFaultTest, AReceiverThatDoesNotFitSaysWhy) {
  MoveScenario story({1, 1});
  story.repeat(1000, "'SET', '{bar}' .. i, string.rep('x', 1000)");
  story.allow_differences(kB);
  for (const Words& words :
       {words_of("ACL SETUSER app"),
        Words{"FUNCTION", "LOAD",
              "#!lua name=app\nredis.register_function('f', function() end)"}}) {
    story.client(kA).ask(words);
    EXPECT_THAT(
        story.move(),
        testing::MatchesRegex("failed message the receiver lacks the .* 'app': see SHARD ALIGN"));
    story.client(kB).ask(words);
  }
  EXPECT_EQ(story.ask(kB, "SET foo kept"), "OK");
  EXPECT_EQ(story.ask(kA, "CONFIG SET maxmemory-policy allkeys-lru"), "OK");
  EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory 800kb maxmemory-policy allkeys-lru"), "OK");
  EXPECT_EQ(story.move(), "failed message the receiver has no room within maxmemory");
  EXPECT_EQ(story.ask(kB, "KEYS *"), "[foo]");
  EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory 0"), "OK");
  story.ask(kA, "ONCE id EVAL return(string.rep('x',2000000)) 1 bar");
  EXPECT_EQ(story.ask(kB, "CONFIG SET request-id-memory 1mb"), "OK");
  EXPECT_EQ(story.move(), "failed message the receiver has no room within request-id-memory");
  EXPECT_EQ(story.ask(kB, "CONFIG SET request-id-memory 64mb"), "OK");
  story.site(kB).set_clocks(60'000'000);
  EXPECT_THAT(story.move(), StartsWith("failed message the receiver's clock is"));
  story.site(kB).set_clocks(0);
  story.node(kB).fill_disk(10'000);
  EXPECT_EQ(story.ask(kA, story.command()), "OK");
  story.run_ms(20'000);
  story.node(kB).free_disk();
  EXPECT_EQ(story.outcome(), "failed message the receiver's disk is full");
  EXPECT_EQ(story.ask(kA, "DBSIZE"), "1000");
}

TEST(ShardMoveFaultTest, ChangesThatPileUpOrALostLinkEndTheAttempt) {
  for (const bool writes : {false, true}) {
    MoveScenario story({1, 1});
    story.repeat(4000, "'SET', '{bar}' .. i, string.rep('x', 1000)");
    story.begin_and_reach(Step::kCopying);
    EXPECT_EQ(story.ask(kB, "CLIENT PAUSE 60000 WRITE"), "OK");
    const char* const reason = writes ? "written faster" : "link to the receiver's leader was lost";
    if (!writes) story.cut(kA, kB);
    const storage::Entry* passed = nullptr;  // the copy begins with this key
    for (uint64_t cursor = 0; passed == nullptr;)
      cursor = story.node(kA).node()->keyspace().scan(
          0, cursor, 1, [&](const storage::Entry& entry) { passed = &entry; });
    const std::string call = base::concat("'SET', '", passed->key(), "', string.rep('x', 50000)");
    for (int i = 0; writes && i < 80; ++i) story.repeat(20, call);
    EXPECT_TRUE(
        story.eventually([&] { return shard_map_at(story.node(kA))->moves.back().failures > 0; }));
    EXPECT_THAT(story.ask(kA, "SHARD LIST"), HasSubstr(reason));
    story.reconnect();
    EXPECT_EQ(story.ask(kB, "CLIENT UNPAUSE"), "OK");
    EXPECT_EQ(story.outcome(), story.kSuccess);
    EXPECT_EQ(story.ask(kB, "DBSIZE"), "4000");
  }
}

TEST(ShardMoveFaultTest, AWriteIsSentOnlyOnceItIsCommitted) {
  MoveScenario story({1, 1});
  story.begin_and_reach(Step::kCopying);
  story.node(kA).stick_disk(story.federation().world().now_us() + 250'000);
  story.client(kA).send({"SET", "bar", "1"});
  story.run_ms(200);
  EXPECT_EQ(story.node(kA).node()->keyspace().size(0), 1u);
  EXPECT_EQ(story.node(kB).node()->keyspace().size(0), 0u);
  EXPECT_EQ(story.outcome(), story.kSuccess);
  EXPECT_EQ(story.ask(kB, "GET bar"), "1");
}

TEST(ShardMoveFaultTest, AFlushOrACancellationEndsTheCopy) {
  for (const auto& [site, command, keys] : {std::tuple{kA, "FLUSHALL", "0"},
                                            {kB, "FLUSHALL", "3000"},
                                            {kA, "CLUSTER CANCELSLOTMIGRATIONS", "0"}}) {
    MoveScenario story({1, 1});
    story.repeat(3000, "'SET', '{bar}' .. i, string.rep('x', 1000)");
    story.begin_and_reach(Step::kCopying);
    ASSERT_TRUE(story.federation().run_until(
        [&] { return story.node(kB).node()->keyspace().size(0) > 0; }, 1'000'000, 0));
    EXPECT_EQ(story.ask(site, command), "OK");
    EXPECT_THAT(story.outcome(), StartsWith(command[0] == 'F' ? "success" : "cancelled"));
    EXPECT_EQ(story.ask(kB, "DBSIZE"), keys);
  }
}

TEST(ShardMoveFaultTest, ShardsMayBeDetachedAtAnyStep) {
  for (const Step step : kMoveSteps) {
    MoveScenario story({1, 1});
    EXPECT_EQ(story.ask(kA, "SET bar 1"), "OK");
    story.get_stuck_at(step);
    for (const size_t site : {kA, kB}) EXPECT_EQ(story.ask(site, "SHARD DETACH"), "OK");
    story.reconnect();
    story.create();
    story.outcome();
    EXPECT_EQ(ask_owner(story, "GET bar"), "1") << static_cast<int>(step);
  }
}

TEST(ShardMoveFaultTest, IfOneSideIsLostTheOtherKeepsItsCopy) {
  for (const size_t lost : {kA, kB}) {
    MoveScenario story({1, 1});
    EXPECT_EQ(story.ask(kA, "SET bar 1"), "OK");
    story.get_stuck_at(Step::kReleased);
    story.restart_with(lost, {});
    EXPECT_EQ(story.ask(lost == kA ? kB : kA, "SHARD DETACH"), "OK");
    story.reconnect();
    story.run_ms(2000);
    const std::array gives_to = {
        "SHARD CREATE node-11:7000 SLOTS 0 8191 node-21:7000 SLOTS 8192 16383",
        "SHARD CREATE node-11:7000 SLOTS 0 5060 5062 8191 node-21:7000 SLOTS 5061 5061 8192 16383"};
    EXPECT_THAT(story.ask(kA, gives_to.at(lost)), HasSubstr("the only copy of slot 5061"));
    EXPECT_EQ(story.ask(kA, gives_to.at(1 - lost)), "OK");
    EXPECT_EQ(ask_owner(story, "GET bar"), "1");
  }
}

TEST(ShardMoveFaultTest, AStuckReceiverTurnsOtherSendersAway) {
  MoveScenario story({1, 1, 1});
  EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
  EXPECT_EQ(story.await(kB, story.command(kC, 9000), "OK"), "OK");
  EXPECT_EQ(story.outcome(kB), story.kSuccess);
  story.get_stuck_at(Step::kReleased);
  EXPECT_EQ(story.ask(kC, story.command(kB, 9000)), "OK");
  story.run_ms(10'000);
  EXPECT_THAT(story.ask(kC, "CLUSTER GETSLOTMIGRATIONS"),
              HasSubstr("failed message the receiver waits for node-11:7000"));
}

TEST(ShardMoveFaultTest, ABackupFromBeforeAMoveGivesTheSlotOneOwner) {
  for (const size_t lost : {kA, kB}) {
    MoveScenario story({1, 1});
    EXPECT_EQ(story.ask(kA, "SET bar old"), "OK");
    EXPECT_EQ(story.ask(lost, "BACKUP /backup"), "OK");
    EXPECT_EQ(story.move(), story.kSuccess);
    EXPECT_EQ(story.ask(kB, "SET bar new"), "OK");
    story.restart_with(lost, story.copy_files(lost, "/backup"));
    EXPECT_EQ(story.ask(lost == kA ? kB : kA, "SHARD DETACH"), "OK");
    story.run_ms(2000);
    if (lost == kB) {
      EXPECT_THAT(story.ask(kA, story.kCreate),
                  HasSubstr("no listed cluster would own slot 5061: slot 5061 moved from "
                            "node-11:7000 to node-21:7000, whose data is older"));
    }
    EXPECT_EQ(
        story.ask(kA, base::concat(story.kCreate, lost == kB ? " SLOTS 5061 5061 8192 16383" : "")),
        "OK");
    story.outcome();
    EXPECT_EQ(ask_owner(story, "GET bar"), lost == kA ? "new" : "nil");
  }
}

TEST(ShardMoveFaultTest, AnOldBackupDoesNotGetTheSlotsOfAShardThatIsNotListed) {
  MoveScenario story({1, 1, 1});
  EXPECT_EQ(story.ask(kA, "BACKUP /backup"), "OK");
  EXPECT_EQ(story.ask(kA, "SHARD ADD node-31:7000"), "OK");
  EXPECT_EQ(story.move(kA, kC), story.kSuccess);
  story.run_ms(1000);
  story.restart_with(kA, story.copy_files(kA, "/backup"));
  for (const size_t site : {kB, kC}) EXPECT_EQ(story.ask(site, "SHARD DETACH"), "OK");
  story.run_ms(2000);
  EXPECT_THAT(story.ask(kA, story.kCreate), HasSubstr("slot 5061, which moved to node-31:7000"));
  EXPECT_EQ(story.ask(kA, base::concat(story.kCreate, " node-31:7000")), "OK");
  EXPECT_EQ(story.ask(kA, "GET bar"), "-MOVED 5061 node-31:7000");
}

TEST(ShardMoveFaultTest, HalfACopyIsNeverServed) {
  MoveScenario story({1, 1});
  // In few changes, as the model copies the list for each.
  std::string push = "'RPUSH', 'bar'";
  for (int i = 0; i < 200; ++i) push += ", string.rep('x', 1000)";
  story.repeat(40, push);
  story.begin_and_reach(Step::kCopying);
  ASSERT_TRUE(story.federation().run_until(
      [&] { return story.node(kB).node()->keyspace().size(0) > 0; }, 1'000'000, 0));
  EXPECT_EQ(story.ask(kB, "SHARD DETACH"), "OK");
  story.restart_with(kA, {});
  story.run_ms(2000);
  EXPECT_THAT(story.ask(kA, base::concat(story.kCreate, " SLOTS 0 16383")),
              HasSubstr("an incomplete copy of slot 5061"));
  EXPECT_EQ(story.ask(kA, "SHARD CREATE node-11:7000 SLOTS 0 8191 node-21:7000"), "OK");
  story.outcome();
  EXPECT_EQ(ask_owner(story, "LLEN bar"), "0");
}

}  // namespace
}  // namespace kvorum::simulation
