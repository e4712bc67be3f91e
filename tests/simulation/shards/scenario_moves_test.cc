// What moves with a slot, and what its clients see.
#include "storage/regions/content_digest.h"
#include "tests/simulation/shards/move_scenario.h"

namespace kvorum::simulation {
namespace {

using Step = MoveScenario::Step;

std::map<std::string, uint64_t> digests_at(SimulatedNode& machine) {
  std::map<std::string, uint64_t> digests;
  machine.node()->keyspace().for_each(0, [&](const storage::Entry& entry) {
    digests[std::string(entry.key())] = content_digest(entry);
  });
  return digests;
}

TEST(ShardMoveTest, EveryTypeMovesWholeThereAndBack) {
  MoveScenario story({1, 3});
  for (const int count : {3, 200}) {
    const std::string key = base::concat("'{bar}", count), value = "string.rep('x', 900) .. i";
    story.repeat(count, "'APPEND', " + key + "string', " + value);
    story.repeat(count, "'HSETEX', " + key + "hash', 'EX', 900 + i, 'FIELDS', 1, i, " + value);
    story.repeat(count, "'SADD', " + key + "set', " + value);
    story.repeat(count, "'LPUSH', " + key + "list', " + value);
    story.repeat(count, "'ZADD', " + key + "sorted', i % 7, " + value);
    story.repeat(count, "'XADD', " + key + "stream', 'IDMP', 'p', i, '*', 'f', " + value);
    story.repeat(2, "'XGROUP', 'CREATE', " + key + "stream', i, 0");
    story.repeat(count - 1, "'XREADGROUP', 'GROUP', 1, " + value + ", 'COUNT', 1, 'STREAMS', " +
                                key + "stream', '>'");
    story.repeat(1, "'XTRIM', " + key + "stream', 'MAXLEN', " + std::to_string(count - 1));
    story.repeat(3, "'EXPIRE', " + key + "' .. ({'string', 'list', 'stream'})[i], 900");
  }
  EXPECT_EQ(story.ask(kA, "XGROUP CREATE {bar}empty g $ MKSTREAM"), "OK");
  const auto before = digests_at(story.node(kA));
  const std::string stream = story.ask(kA, "XINFO STREAM {bar}200stream FULL COUNT 0");
  ASSERT_EQ(before.size(), 13u);
  EXPECT_EQ(story.move(), story.kSuccess);
  for (const auto& each : story.site(kB).nodes()) EXPECT_EQ(digests_at(*each), before);
  EXPECT_TRUE(story.ask(kB, "XINFO STREAM {bar}200stream FULL COUNT 0") == stream);
  EXPECT_THAT(story.ask(kA, "GET bar"), StartsWith("-MOVED 5061 node-2"));
  EXPECT_EQ(story.move(kB, kA), story.kSuccess);
  EXPECT_EQ(digests_at(story.node(kA)), before);
}

TEST(ShardMoveTest, ARequestIdCountsOnceThereAndBack) {
  MoveScenario story({3, 3});
  RegionClient a = story.client(kA), b = story.client(kB);
  EXPECT_EQ(a.ask("ONCE id INCR bar"), "1");
  EXPECT_EQ(a.ask("ONCE stays INCR b"), "1");
  for (RegionClient each : {a, b}) {
    EXPECT_EQ(each.ask("ACL SETUSER app on nopass ~* +@all"), "OK");
    EXPECT_EQ(each.ask("AUTH app any"), "OK");
  }
  EXPECT_EQ(a.ask("ONCE id INCR bar"), "2");
  EXPECT_EQ(story.move(), story.kSuccess);
  EXPECT_EQ(story.ask(kB, "ONCE id INCR bar"), "1");
  EXPECT_EQ(story.ask(kB, "ONCE stays INCR foo"), "1");
  EXPECT_EQ(b.ask("ONCE id INCR bar"), "2");
  EXPECT_EQ(b.ask("ONCE next INCR bar"), "3");
  EXPECT_EQ(story.move(kB, kA), story.kSuccess);
  EXPECT_EQ(a.ask("ONCE next INCR bar"), "3");
  EXPECT_EQ(a.ask("GET bar"), "3");
}

TEST(ShardMoveTest, OpenConnectionsLearnThatTheSlotHasLeft) {
  for (const bool at_leader : {false, true}) {
    MoveScenario story({3, 1});
    const auto connect = [&] { return at_leader ? story.at_leader(kA) : story.client(kA); };
    RegionClient popper = connect(), reader = connect(), other = connect(), watcher = connect(),
                 subscriber = connect(), cache = connect();
    popper.send(words_of("BLPOP bar 0"));
    reader.send(words_of("XREAD BLOCK 0 STREAMS bar $"));
    other.send(words_of("BLPOP b 0"));
    EXPECT_EQ(watcher.ask("WATCH bar"), "OK");
    for (RegionClient each : {cache, subscriber}) each.ask("HELLO 3");
    EXPECT_EQ(cache.ask("CLIENT TRACKING ON"), "OK");
    EXPECT_EQ(cache.ask("GET bar"), "nil");
    subscriber.ask("SSUBSCRIBE b");
    subscriber.ask("SSUBSCRIBE bar");
    EXPECT_EQ(story.move(), story.kSuccess);
    EXPECT_EQ(popper.answer(), "-MOVED 5061 node-21:7000");
    EXPECT_EQ(reader.answer(), "-MOVED 5061 node-21:7000");
    EXPECT_EQ(other.answer(100), "silence");
    // What was pushed comes before the reply.
    EXPECT_EQ(subscriber.ask("PING"), "[sunsubscribe bar 1]");
    EXPECT_EQ(cache.ask("PING"), "[invalidate nil]");
    EXPECT_EQ(story.move(kB, kA), story.kSuccess);
    watcher.ask("MULTI");
    watcher.ask("SET bar 1");
    EXPECT_EQ(watcher.ask("EXEC"), "nil");
  }
}

TEST(ShardMoveTest, HiddenKeysAreNeitherShownNorAnnounced) {
  MoveScenario story(
      {3, 3}, [](size_t, server::Options& options) { options.notify_keyspace_events = "KEAn"; });
  story.repeat(300, "'SET', '{bar}' .. i, i");
  EXPECT_EQ(story.ask(kB, "SET foo 1"), "OK");
  std::vector listeners = {story.client(kA), story.at_leader(kA), story.client(kB),
                           story.at_leader(kB)};
  story.run_ms(200);
  for (RegionClient& each : listeners) each.ask("PSUBSCRIBE *");
  story.get_stuck_at(Step::kReleased);
  for (const size_t site : {kA, kB}) {
    const std::string keys = site == kA ? "[]" : "[foo]";
    story.run_ms(100);
    EXPECT_THAT(story.ask(site, "INFO shards"), HasSubstr("shard_hidden_keys:300"));
    EXPECT_EQ(story.ask(site, "KEYS *"), keys);
    EXPECT_EQ(story.ask(site, "SCAN 0 COUNT 1000"), "[0 " + keys + "]");
    EXPECT_EQ(story.ask(site, "DBSIZE"), site == kA ? "0" : "1");
    EXPECT_EQ(story.ask(site, "RANDOMKEY"), site == kA ? "nil" : "foo");
    EXPECT_EQ(story.ask(site, "CLUSTER COUNTKEYSINSLOT 5061"), "0");
    EXPECT_EQ(story.ask(site, "CLUSTER GETKEYSINSLOT 5061 9"), "[]");
  }
  EXPECT_THAT(story.ask(kB, "INFO keyspace"), HasSubstr("db0:keys=1,"));
  story.reconnect();
  EXPECT_EQ(story.outcome(), story.kSuccess);
  for (RegionClient& each : listeners) EXPECT_EQ(each.ask("PING"), "[pong ]");
}

TEST(ShardMoveTest, HiddenKeysNeitherExpireNorKeepOthersFromIt) {
  MoveScenario story({1, 1});
  story.repeat(5000, "'SET', '{bar}' .. i, i, 'PX', 2000");
  EXPECT_EQ(story.ask(kA, "HSETEX bar PX 2000 FIELDS 1 f v"), "1");
  EXPECT_EQ(story.ask(kB, "SET foo 1 PX 2500"), "OK");
  EXPECT_EQ(story.ask(kB, "HSETEX {foo}h PX 2500 FIELDS 1 f v"), "1");
  story.get_stuck_at(Step::kReleased);
  story.run_ms(3000);
  EXPECT_EQ(story.ask(kB, "DBSIZE"), "0");
  EXPECT_EQ(story.ask(kB, "RANDOMKEY"), "nil");
  EXPECT_THAT(story.ask(kB, "INFO shards"), HasSubstr("shard_hidden_keys:5001"));
  story.reconnect();
  EXPECT_EQ(story.outcome(), story.kSuccess);
  EXPECT_EQ(story.await(kB, "DBSIZE", "0"), "0");
}

TEST(ShardMoveTest, HiddenKeysAreNotEvicted) {
  for (const std::string policy : {"allkeys-lru", "volatile-ttl"}) {
    MoveScenario story({1, 1});
    story.repeat(500, "'SET', '{bar}' .. i, i, 'EX', 500");
    story.repeat(50, "'SET', '{foo}' .. i, i, 'EX', 900", kB);
    story.get_stuck_at(Step::kReleased);
    EXPECT_EQ(story.ask(kB, "CONFIG SET maxmemory 1 maxmemory-policy " + policy), "OK");
    EXPECT_EQ(story.await(kB, "DBSIZE", "0"), "0");
    EXPECT_THAT(story.ask(kB, "INFO shards"), HasSubstr("shard_hidden_keys:500"));
    EXPECT_THAT(story.await(kB, "SET foo 1", "-OOM"), StartsWith("-OOM"));
  }
}

TEST(ShardMoveTest, AReadyReceiverWaitsForTheDecisionHoweverLongItTakes) {
  MoveScenario story({1, 3});
  EXPECT_EQ(story.ask(kA, "SET bar 1"), "OK");
  story.get_stuck_at(Step::kReleased);
  RegionClient client = story.at_leader(kB);
  EXPECT_EQ(client.ask("GET bar", 1000), "silence");
  EXPECT_THAT(client.answer(), StartsWith("-TRYAGAIN Slots are moving"));
  story.run_ms(20'000);
  EXPECT_THAT(story.ask(kB, "FLUSHALL"), StartsWith("-TRYAGAIN"));
  EXPECT_THAT(story.ask(kB, "EVAL redis.call('FLUSHDB') 0"), StartsWith("-TRYAGAIN"));
  EXPECT_THAT(story.ask(kB, "CLUSTER GETSLOTMIGRATIONS"), HasSubstr("state ready"));
  EXPECT_THAT(story.ask(kA, "CLUSTER CANCELSLOTMIGRATIONS"), HasSubstr("are released"));
  EXPECT_EQ(story.ask(kB, "SET foo 1"), "OK");
  story.reconnect();
  EXPECT_EQ(story.outcome(), story.kSuccess);
  EXPECT_EQ(client.ask("GET bar"), "1");
}

TEST(ShardMoveTest, ABusyKeyMovesAtTheFirstAttemptWhileOthersComeTheOtherWay) {
  MoveScenario story({3, 3});
  const Words there = words_of(story.command()), back = words_of(story.command(kA, 12182));
  EXPECT_EQ(story.ask(kB, "SET foo 1"), "OK");
  RegionClient writer = story.at_leader(kA);
  story.at_leader(kA).send(there);
  story.at_leader(kB).send(back);
  int written = 0;
  while (written < 200 && writer.ask("INCR bar") == std::to_string(written + 1)) ++written;
  EXPECT_EQ(story.at_leader(kB).ask("GET bar"), std::to_string(written));
  EXPECT_EQ(story.outcome(), story.kSuccess);
  EXPECT_EQ(story.ask(kA, "GET foo"), "1");
  for (const size_t site : {kA, kB}) EXPECT_EQ(shard_map_at(story.node(site))->attempt, 1u);
}

TEST(ShardMoveTest, AMistakeQueuesNothing) {
  MoveScenario story({3, 1});
  const std::string to_b = " NODE " + story.ask(kB, "CLUSTER MYID");
  const auto migrate = [&](const std::string& rest) {
    return story.ask(kA, "CLUSTER MIGRATESLOTS SLOTSRANGE " + rest);
  };
  EXPECT_EQ(migrate("8000 9000" + to_b), "-ERR Slots are not served by this node.");
  EXPECT_EQ(story.ask(kA, story.command(kA)), "-ERR Target node can not be this node.");
  EXPECT_EQ(migrate("1 2 NODE x"), "-ERR Unknown node name: x");
  EXPECT_EQ(migrate("1" + to_b), "-ERR Invalid or out of range slot");
  EXPECT_THAT(migrate("2 1" + to_b), HasSubstr("is greater than"));
  EXPECT_THAT(migrate("1 5 5 6" + to_b), HasSubstr("overlaps"));
  EXPECT_EQ(migrate("1 2" + to_b + " SLOTSRANGE 2 3" + to_b),
            "-ERR I am already migrating slot 2.");
  for (const std::string& rest :
       {to_b.substr(1), "1 2" + to_b + " SLOTSRANGE", std::string("1 2 NODE")})
    EXPECT_EQ(migrate(rest), "-ERR syntax error");
  EXPECT_EQ(story.ask(kA, "CLUSTER GETSLOTMIGRATIONS"), "[]");
  EXPECT_EQ(story.ask(kA, "CLUSTER CANCELSLOTMIGRATIONS"), "-ERR No migrations ongoing");
}

}  // namespace
}  // namespace kvorum::simulation
