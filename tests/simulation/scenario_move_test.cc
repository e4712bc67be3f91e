// Moves between a Redis and a cluster: following it, the switch, feeding it, and MIGRATE. Most
// tests run many seeds, each of which draws when which fault strikes.
#include <cstdlib>

#include "tests/simulation/scenario.h"
#include "tests/simulation/simulated_redis.h"

namespace kvorum::simulation {
namespace {

struct MoveStory : Scenario {
  using Role = SimulatedRedis::Role;

  explicit MoveStory(uint64_t seed = 1)
      : Scenario(3, [seed](Parameters& parameters) { parameters.seed = seed; }), random(seed) {
    elect();
  }

  bool eventually(const std::function<bool()>& condition) {
    return simulation().run_until(condition, 20'000'000);
  }
  std::string ask(std::initializer_list<std::string_view> words) {
    wait_for_leader();
    return client(leader()).ask(words);
  }
  Endpoint any_node() { return static_cast<Endpoint>(random.between(1, 3)); }
  void follow_redis() {
    redis.increment("n");
    ASSERT_EQ(ask({"REPLICAOF", SimulatedRedis::kHost, "7000"}), "OK");
  }
  void catch_up() {
    ASSERT_TRUE(eventually([this] { return redis.caught_up(); })) << ask({"INFO", "replication"});
  }
  // Mostly hits the leader, within the time that a few messages and a sync take.
  void strike() {
    simulation().run_for(random.around(3000));
    const Endpoint victim = leader() == 0 || random.one_in(4) ? any_node() : leader();
    switch (random.below(5)) {
      case 0:
        return crash(victim);
      case 1:
        return power_cut(victim);
      case 2:
        return cut_off(victim);
      case 3:
        return node(victim).pause(random.around(400'000));
      default:
        return simulation().world().network.break_between(victim, SimulatedRedis::kEndpoint);
    }
  }
  server::Node& cut_off_leader_until_its_lease_ends() {
    server::Node& leads = *node(leader()).node();
    cut_off(leader());
    while (leads.cluster_interface().quorum().lease_covers(leads.clock().monotonic_us())) run_ms(1);
    return leads;
  }
  void mend() {
    run_ms(random.between(0, 1500));
    reconnect();
    for (Endpoint id = 1; id <= 3; ++id) start(id);
    run_ms(2000);
    wait_for_leader();
  }

  Random random;
  SimulatedRedis redis{simulation().world()};
};

void for_each_move(const std::function<void(MoveStory&)>& play) {
  const char* more = std::getenv("KVORUM_MORE_SEEDS");
  const uint64_t seeds = 30 + (more == nullptr ? 0 : std::stoull(more) / 20);
  for (uint64_t seed = 1; seed <= seeds && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    MoveStory story(seed);
    play(story);
    story.expect_well();
  }
}

TEST(ScenarioMoveTest, EachCommandOfTheSourceRunsOnce) {
  for_each_move([](MoveStory& story) {
    story.follow_redis();
    for (int round = 0; round < 3; ++round) {
      story.redis.increment("n");
      story.strike();
      story.redis.increment("n");
      story.mend();
    }
    story.catch_up();
    EXPECT_EQ(story.ask({"GET", "n"}), "7");
  });
}

TEST(ScenarioMoveTest, OnlyCommittedCommandsAreAcknowledged) {
  MoveStory story;
  story.follow_redis();
  story.catch_up();
  story.cut_off(story.leader());
  story.redis.increment("n");
  story.run_ms(100);
  EXPECT_FALSE(story.redis.caught_up());
  story.catch_up();
  EXPECT_EQ(story.ask({"GET", "n"}), "2");
}

TEST(ScenarioMoveTest, ASwitchLeavesExactlyOneMaster) {
  std::map<bool, int> outcomes;
  for_each_move([&](MoveStory& story) {
    story.follow_redis();
    story.catch_up();
    story.redis.fail_over();
    story.strike();
    story.mend();
    ASSERT_NE(story.redis.role(), MoveStory::Role::kFailingOver);
    const bool switched = story.redis.role() == MoveStory::Role::kReplica;
    ++outcomes[switched];
    EXPECT_EQ(story.ask({"INCR", "n"}).substr(0, 9), switched ? "2" : "-READONLY");
  });
  EXPECT_EQ(outcomes.size(), 2u) << "the faults come too early or too late";
}

TEST(ScenarioMoveTest, ASwitchWhoseAnswerIsLostLeavesTheSourceTheMaster) {
  MoveStory story;
  story.follow_redis();
  story.catch_up();
  SimulatedNetwork& network = story.simulation().world().network;
  network.watch([&](Endpoint from, Endpoint to, std::string_view bytes) {
    if (to == SimulatedRedis::kEndpoint && bytes.starts_with("+CONTINUE")) network.block(from, to);
  });
  story.redis.fail_over();
  story.run_ms(100);
  ASSERT_TRUE(network.partitioned());
  network.break_between(story.leader(), SimulatedRedis::kEndpoint);
  story.run_ms(100);
  EXPECT_EQ(story.redis.role(), MoveStory::Role::kMaster);
  EXPECT_EQ(story.ask({"INCR", "n"}).substr(0, 9), "-READONLY");
}

TEST(ScenarioMoveTest, SentinelClientsAreSentToTheSourceUntilTheSwitch) {
  MoveStory story;
  ASSERT_EQ(story.ask({"CONFIG", "SET", "sentinel-name", "m"}), "OK");
  story.follow_redis();
  story.catch_up();
  story.run_ms(6000);
  const std::string source = base::concat(SimulatedRedis::kHost, " 7000");
  const std::string leader = base::concat("node-", story.leader(), " 7000");
  EXPECT_EQ(story.ask({"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "m"}), "[" + source + "]");
  ScenarioClient subscriber = story.client(story.leader());
  subscriber.ask({"HELLO", "3"});
  ASSERT_EQ(subscriber.ask({"SUBSCRIBE", "+switch-master"}), "[subscribe +switch-master 1]");
  story.redis.fail_over();
  EXPECT_EQ(subscriber.answer(),
            base::concat("[message +switch-master m ", source, " ", leader, "]"));
  EXPECT_EQ(story.ask({"SENTINEL", "GET-MASTER-ADDR-BY-NAME", "m"}), "[" + leader + "]");
}

// The source counts no Sentinel, as it does while they reconnect after a failover.
TEST(ScenarioMoveTest, ASwitchIsRefusedUntilExpectedSentinelsCouldHaveSaidHello) {
  MoveStory story;
  ASSERT_EQ(story.ask({"CONFIG", "SET", "sentinel-name", "m"}), "OK");
  story.follow_redis();
  story.catch_up();
  story.run_ms(1000);
  story.redis.fail_over();
  story.run_ms(1000);
  EXPECT_EQ(story.redis.role(), MoveStory::Role::kMaster);
  EXPECT_EQ(story.ask({"INCR", "n"}).substr(0, 9), "-READONLY");
}

TEST(ScenarioMoveTest, AReplicaGetsWhatIsCommittedAndNothingElse) {
  for_each_move([](MoveStory& story) {
    ASSERT_EQ(story.ask({"SET", "first", "v"}), "OK");
    story.redis.follow(story.leader());
    for (const char* key : {"a", "b", "c"}) {
      ScenarioClient writer = story.client(story.leader());
      story.run_ms(story.random.around(100));
      story.strike();
      writer.send({"SET", key, "v"});
      story.mend();
      const bool committed = story.ask({"GET", key}) == "v";
      EXPECT_TRUE(committed || !story.redis.keys.contains(key)) << key;
      if (!story.redis.has_master()) story.redis.follow(story.any_node());
    }
    ASSERT_EQ(story.ask({"SET", "last", "v"}), "OK");
    ASSERT_TRUE(story.eventually([&] { return story.redis.keys.contains("last"); }));
    EXPECT_EQ(story.ask({"DBSIZE"}), std::to_string(story.redis.keys.size()));
  });
}

TEST(ScenarioMoveTest, MigrateLosesNoKey) {
  std::map<bool, int> outcomes;
  for_each_move([&](MoveStory& story) {
    ASSERT_EQ(story.ask({"SET", "k", "v"}), "OK");
    ScenarioClient mover = story.client(story.any_node());
    mover.send({"MIGRATE", SimulatedRedis::kHost, "7000", "k", "0", "1000"});
    story.strike();
    story.mend();
    const std::string reply = mover.answer();
    const bool here = story.ask({"GET", "k"}) == "v", there = story.redis.keys["k"] == "v";
    ++outcomes[reply == "OK"];
    EXPECT_TRUE(reply == "OK" ? there && !here : there || here) << reply;
  });
  EXPECT_EQ(outcomes.size(), 2u) << "the faults come too early or too late";
}

TEST(ScenarioMoveTest, MigrateWaitsForTheWriteQuorum) {
  for (const bool forwarded : {false, true}) {
    MoveStory story;
    ASSERT_EQ(story.ask({"SET", "k", "v"}), "OK");
    const Endpoint follower = story.leader() % 3 + 1, slow = follower % 3 + 1;
    ScenarioClient mover = story.client(forwarded ? follower : story.leader());
    ASSERT_EQ(mover.ask({"CLIENT", "QUORUM", "ALL"}), "OK");
    story.node(slow).pause(250'000);
    EXPECT_EQ(mover.ask({"MIGRATE", SimulatedRedis::kHost, "7000", "k", "0", "1000"}, 150),
              "silence");
    EXPECT_EQ(story.redis.keys["k"], "v");
    EXPECT_EQ(mover.answer(), "OK");
  }
}

TEST(ScenarioMoveTest, MigrateThatFailsInPartWaitsForTheWriteQuorum) {
  MoveStory story;
  ASSERT_EQ(story.ask({"MSET", "moved", "v", "refused", "v"}), "OK");
  story.redis.keys["refused"] = "theirs";
  ScenarioClient mover = story.client(story.leader());
  ASSERT_EQ(mover.ask({"CLIENT", "QUORUM", "ALL"}), "OK");
  story.node(story.leader() % 3 + 1).pause(250'000);
  EXPECT_EQ(mover.ask({"MIGRATE", SimulatedRedis::kHost, "7000", "", "0", "1000", "KEYS", "refused",
                       "moved"},
                      150),
            "silence");
  EXPECT_EQ(mover.answer(), "-ERR Target instance replied with error: BUSYKEY It exists");
  EXPECT_EQ(story.redis.keys["moved"], "v");
  EXPECT_EQ(story.ask({"GET", "moved"}), "nil");
  EXPECT_EQ(story.ask({"GET", "refused"}), "v");
}

TEST(ScenarioMoveTest, MigrateDeletesNothingWhileWritesArePaused) {
  MoveStory story;
  ASSERT_EQ(story.ask({"SET", "k", "v"}), "OK");
  ScenarioClient mover = story.client(story.leader()), admin = story.client(story.leader());
  server::Node& leader = *story.node(story.leader()).node();
  mover.send({"MIGRATE", SimulatedRedis::kHost, "7000", "k", "0", "1000"});
  for (int step = 0; step < 1000 && !leader.migration_status().holds_writes; ++step)
    story.simulation().run_for(10);
  ASSERT_EQ(admin.ask({"CLIENT", "PAUSE", "60000", "WRITE"}), "OK");
  story.run_ms(2000);
  EXPECT_EQ(story.redis.keys["k"], "v");
  EXPECT_EQ(admin.ask({"GET", "k"}), "v");
  ASSERT_EQ(admin.ask({"CLIENT", "UNPAUSE"}), "OK");
  EXPECT_EQ(mover.answer(), "OK");
  EXPECT_EQ(admin.ask({"GET", "k"}), "nil");
}

// The leader is told to leave at every moment of a MIGRATE that takes some 10 ms.
TEST(ScenarioMoveTest, MigrateEndsBeforeAFailoverOrAStop) {
  for (int round = 0; round < 48; ++round) {
    SCOPED_TRACE(testing::Message() << "round " << round);
    const bool stops = round & 1, forwarded = round & 2;
    MoveStory story;
    ASSERT_EQ(story.ask({"SET", "k", "v"}), "OK");
    const Endpoint old = story.leader();
    ScenarioClient mover = story.client(forwarded ? story.follower() : old);
    ScenarioClient admin = story.client(old);
    story.simulation().world().network.slow_down(SimulatedRedis::kEndpoint, 2000);
    mover.send({"MIGRATE", SimulatedRedis::kHost, "7000", "k", "0", "1000"});
    server::Node& leader = *story.node(old).node();
    for (int step = 0; step < 1000 && !leader.migration_status().holds_writes; ++step)
      story.simulation().run_for(10);
    story.run_ms(round / 4);
    if (stops) {
      story.node(old).stop_cleanly();
    } else {
      admin.send({"FAILOVER"});
    }
    EXPECT_EQ(mover.answer(), "OK");
    story.run_ms(100);
    EXPECT_NE(story.leader(), old);
    EXPECT_NE(story.leader(), 0u) << "leadership was not handed over";
    EXPECT_EQ(story.ask({"GET", "k"}), "nil");
    EXPECT_EQ(story.redis.keys["k"], "v");
    story.expect_well();
  }
}

TEST(ScenarioMoveTest, MigrateThatWaitsForAPauseDoesNotDelayAFailover) {
  MoveStory story;
  ASSERT_EQ(story.ask({"SET", "k", "v"}), "OK");
  const Endpoint old = story.leader();
  ScenarioClient mover = story.client(old), admin = story.client(old);
  story.simulation().world().network.slow_down(SimulatedRedis::kEndpoint, 2000);
  mover.send({"MIGRATE", SimulatedRedis::kHost, "7000", "k", "0", "1000"});
  story.run_ms(1);
  ASSERT_EQ(admin.ask({"CLIENT", "PAUSE", "60000", "WRITE"}), "OK");
  ASSERT_EQ(admin.ask({"FAILOVER"}), "OK");
  EXPECT_EQ(mover.answer(100).substr(0, 8), "-TIMEOUT");
  EXPECT_EQ(story.ask({"GET", "k"}), "v");
  EXPECT_NE(story.leader(), old);
}

TEST(ScenarioMoveTest, MigrateSendsNothingWhileAnotherNodeMayLead) {
  MoveStory story;
  ASSERT_EQ(story.ask({"SET", "k", "v"}), "OK");
  ScenarioClient mover = story.client(story.leader());
  story.cut_off_leader_until_its_lease_ends();
  EXPECT_EQ(mover.ask({"MIGRATE", SimulatedRedis::kHost, "7000", "k", "0", "1000", "COPY"}),
            "-TRYAGAIN This node can no longer write these keys. None was sent.");
  EXPECT_TRUE(story.redis.keys.empty());
}

TEST(ScenarioMoveTest, MigrateGoesOnWhenTheLeaderIsConfirmed) {
  MoveStory story;
  ASSERT_EQ(story.ask({"SET", "k", "v"}), "OK");
  ScenarioClient mover = story.client(story.leader());
  server::Node& leader = story.cut_off_leader_until_its_lease_ends();
  mover.send({"MIGRATE", SimulatedRedis::kHost, "7000", "k", "0", "1000"});
  story.run_ms(3);
  ASSERT_TRUE(leader.migration_status().holds_writes);
  EXPECT_TRUE(story.redis.keys.empty());
  story.reconnect();
  EXPECT_EQ(mover.answer(), "OK");
  EXPECT_EQ(story.redis.keys["k"], "v");
}

TEST(ScenarioMoveTest, MigrateToAnUnknownAddressKeepsTheKey) {
  MoveStory story;
  ASSERT_EQ(story.ask({"SET", "k", "v"}), "OK");
  for (const char* host : {"nowhere", "node-77"}) {
    EXPECT_EQ(story.ask({"MIGRATE", host, "7000", "k", "0", "1000"}).substr(0, 6), "-IOERR");
  }
  EXPECT_EQ(story.ask({"GET", "k"}), "v");
}

TEST(ScenarioMoveTest, MigrateSendsNothingThatIsNotCommitted) {
  MoveStory story;
  ScenarioClient mover = story.client(story.leader());
  story.cut_off(story.leader());
  mover.send({"SET", "k", "v"});
  mover.send({"MIGRATE", SimulatedRedis::kHost, "7000", "k", "0", "1000"});
  story.run_ms(2000);
  EXPECT_EQ(story.ask({"GET", "k"}), "nil");
  EXPECT_TRUE(story.redis.keys.empty());
}

}  // namespace
}  // namespace kvorum::simulation
