// Eviction on a node alone.
#include "server/engine/keys/eviction.h"

#include <map>

#include "base/text.h"
#include "server/engine/persistence/persistence.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class EvictionTest : public NodeFixture {
 protected:
  // Sends SETs of the keys <prefix>0, <prefix>1 ...; nothing is committed. `ttl_s` 0: no expiry.
  void send_sets(std::string_view prefix, int count, int ttl_s = 0) {
    if (client == nullptr) client = &connect();
    for (int i = 0; i < count; ++i) {
      std::vector<std::string> words = {"SET", base::concat(prefix, i), std::string(200, 'v')};
      if (ttl_s != 0) words.insert(words.end(), {"EX", std::to_string(ttl_s)});
      ASSERT_EQ(execute(*client, words), Execution::kDone);
    }
  }
  void fill(std::string_view prefix, int count, int ttl_s = 0) {
    send_sets(prefix, count, ttl_s);
    settle();
    ASSERT_EQ(take(*client).size(), static_cast<size_t>(count) * kOk.size());
  }
  int present(std::string_view prefix, int count, int database = 0) {
    int found = 0;
    for (int i = 0; i < count; ++i) {
      found += node->keyspace().find(database, base::concat(prefix, i)) != nullptr;
    }
    return found;
  }
  void use_policy(std::string_view policy) { set_option("maxmemory-policy", policy); }
  void limit_to(size_t bytes) { set_option("maxmemory", std::to_string(bytes)); }
  void limit_to_used() { limit_to(node->used_bytes()); }
  bool fits() { return node->used_bytes() <= options.values().maxmemory; }
  uint64_t evicted() { return node->statistics().evicted_keys; }
  int frequency(const std::string& key) {
    return std::stoi(run({"OBJECT", "FREQ", key}).substr(1));
  }
  void begin_with(std::string_view policy) {
    limit_to(0);
    ASSERT_EQ(run({"FLUSHALL"}), kOk);
    use_policy(policy);
  }
};

TEST_F(EvictionTest, NothingIsEvictedByDefault) {
  fill("k", 10, 1000);
  limit_to(1);
  tick();
  EXPECT_THAT(run({"SET", "k", "v"}), StartsWith("-OOM"));
  EXPECT_EQ(present("k", 10), 10);
  advance_ms(49);
  tick();
  EXPECT_THAT(
      run({"INFO", "stats"}),
      HasSubstr("total_eviction_exceeded_time:50\r\ncurrent_eviction_exceeded_time:50\r\n"));
}

TEST_F(EvictionTest, WithoutAPolicyDeletingMakesRoomAtOnce) {
  for (const std::vector<std::string>& removal :
       {std::vector<std::string>{"FLUSHALL"}, {"DEL", "k0", "k1", "k2"}}) {
    begin_with("noeviction");
    fill("k", 1000);
    limit_to(node->used_bytes() - 1);
    ASSERT_THAT(run({"SET", "a", "v"}), StartsWith("-OOM"));
    ASSERT_EQ(execute(*client, removal), Execution::kDone);
    EXPECT_THAT(run({"SET", "a", "v"}), testing::EndsWith("\r\n+OK\r\n")) << "in a pipeline";
    EXPECT_EQ(run({"SET", "a", "w"}), kOk) << "before the memory is freed";
  }
}

TEST_F(EvictionTest, RequestIdsCostNoKeys) {
  use_policy("allkeys-lru");
  fill("k", 10);
  limit_to_used();
  EXPECT_EQ(run({"ONCE", "id", "DEL", "absent"}), ":0\r\n");
  tick();
  EXPECT_EQ(present("k", 10), 10);
}

TEST_F(EvictionTest, EveryPolicyKeepsTheLimitAndVolatileOnesSpareKeysWithoutExpiry) {
  for (const std::string_view policy :
       {"allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru", "volatile-lfu",
        "volatile-random", "volatile-ttl", "allkeys-lrm", "volatile-lrm"}) {
    SCOPED_TRACE(policy);
    const bool spares = policy.starts_with("volatile");
    begin_with(policy);
    fill("lasting", 50);
    fill("old", 50, 1000);
    limit_to_used();
    advance_ms(10);
    fill("new", 50, 1000);
    tick();
    EXPECT_TRUE(fits());
    EXPECT_GE(node->keyspace().size(0), 85u);
    EXPECT_EQ(present("lasting", 50) == 50, spares);
    limit_to(1);
    tick();
    EXPECT_EQ(node->keyspace().size(0), spares ? 50u : 0u);
    EXPECT_THAT(run({"SET", "k", "v"}), StartsWith("-OOM"));
  }
}

TEST_F(EvictionTest, KeysThatAreReadStay) {
  for (const auto* policy : {"allkeys-lru", "allkeys-lfu", "volatile-lru", "volatile-lfu"}) {
    begin_with(policy);
    fill("hot", 100, 1000);
    advance_ms(10);
    fill("cold", 300, 1000);
    advance_ms(2000);
    for (int i = 0; i < 100; ++i) run({"GET", base::concat("hot", i)});
    limit_to_used();
    fill("new", 150, 1000);
    EXPECT_EQ(present("hot", 100), 100) << policy;
    EXPECT_EQ(present("new", 150), 150) << policy;
    EXPECT_LT(present("cold", 300), 160) << policy;
  }
}

TEST_F(EvictionTest, ByModificationKeysThatAreWrittenStayAndReadsDoNotCount) {
  for (const auto* policy : {"allkeys-lrm", "volatile-lrm"}) {
    begin_with(policy);
    fill("written", 100, 1000);
    fill("read", 300, 1000);
    advance_ms(2000);
    fill("written", 100, 1000);
    advance_ms(2000);
    for (int i = 0; i < 300; ++i) run({"GET", base::concat("read", i)});
    limit_to_used();
    fill("new", 150, 1000);
    EXPECT_EQ(present("written", 100), 100) << policy;
    EXPECT_EQ(present("new", 150), 150) << policy;
    EXPECT_LT(present("read", 300), 160) << policy;
  }
}

TEST_F(EvictionTest, VolatileTtlTakesTheSoonestOfAllDatabases) {
  use_policy("volatile-ttl");
  fill("late", 20, 2000);
  run({"SELECT", "3"});
  fill("soon", 20, 1000);
  limit_to(node->used_bytes() - 2000);
  tick();
  EXPECT_EQ(present("late", 20), 20);
  EXPECT_LT(present("soon", 20, 3), 15);
}

TEST_F(EvictionTest, ExpiredKeysGoFirst) {
  use_policy("allkeys-lru");
  fill("old", 20);
  advance_ms(2000);
  fill("due", 20, 1);
  limit_to_used();
  advance_ms(2000);
  fill("new", 10);
  EXPECT_EQ(evicted(), 0u);
  EXPECT_EQ(present("due", 20), 0);
}

TEST_F(EvictionTest, SamplesAreFairAlsoWhereFewKeysExpire) {
  fill("lasting", 900);
  fill("sparse", 100, 1000);
  run({"SELECT", "1"});
  fill("dense", 99, 1000);
  run({"SELECT", "2"});
  fill("alone", 1, 1000);
  base::RandomNumbers random(1);
  storage::KeySampler sampler(random);
  std::map<std::string_view, int> draws;
  for (int i = 0; i < 1000; ++i) {
    for (const auto& key : sampler.draw(node->keyspace(), true, 20)) ++draws[key.entry->key()];
  }
  EXPECT_EQ(draws.size(), 200u);
  double chi_square = 0;
  for (const auto& [key, count] : draws) chi_square += (count - 100) * (count - 100) / 100.0;
  EXPECT_LT(chi_square, 200) << "less even than independent draws are on average";
}

TEST_F(EvictionTest, ASlowDiskCausesNeitherMoreEvictionsNorErrors) {
  use_policy("allkeys-lru");
  fill("old", 300);
  limit_to_used();
  send_sets("new", 600);
  for (int i = 0; i < 5; ++i) tick();
  EXPECT_GE(node->keyspace().size(0), 295u);
  settle();
  EXPECT_EQ(take(*client).size(), 600 * kOk.size());
}

TEST_F(EvictionTest, AFlushedTableThatIsNotFreedYetCostsNoKeys) {
  use_policy("allkeys-lru");
  fill("old", 100);
  limit_to_used();
  run({"FLUSHALL"});
  fill("new", 90);
  ASSERT_GT(node->keyspace().memory_bytes(), options.values().maxmemory);
  EXPECT_EQ(evicted(), 0u);
}

TEST_F(EvictionTest, ALoweredLimitIsReachedInSlicesWhileWritesGoOn) {
  use_policy("allkeys-lru");
  set_option("max-uncommitted-bytes", "1mb");
  for (const auto* prefix : {"a", "b", "c"}) fill(prefix, 1000);
  limit_to(200'000);
  EXPECT_TRUE(node->tick());
  EXPECT_LT(evicted(), 500u);
  for (int i = 0; i < 20; ++i) tick();
  EXPECT_FALSE(fits()) << "it waits for the disk";
  fill("new", 3);
  for (int i = 0; i < 20; ++i, settle()) tick();
  EXPECT_TRUE(fits());
  EXPECT_GT(node->used_bytes(), 199'000u);
}

TEST_F(EvictionTest, WritesWaitUntilALargeValueIsMadeUpFor) {
  use_policy("allkeys-lru");
  fill("old", 2000);
  limit_to_used();
  advance_ms(2000);
  run({"SET", "large", std::string(250'000, 'v')});
  EXPECT_EQ(execute(*client, {"SET", "k", "v"}), Execution::kComeAgain);
  EXPECT_EQ(run(connect(), {"EXISTS", "large"}), ":1\r\n");
  for (int i = 0; i < 5; ++i) tick();
  EXPECT_EQ(run({"SET", "k", "v"}), kOk);
}

TEST_F(EvictionTest, AKeyLargerThanTheLimitIsRefusedAndEvictsNothing) {
  const std::string large(600'000, 'v'), part(300'000, 'v');
  const std::vector<std::vector<std::string>> writes = {
      {"SET", "k0", large},
      {"MSET", "new", "v", "other", large},
      {"APPEND", "k0", large},
      {"SETRANGE", "new", "600000", "v"},
      {"SETBIT", "new", "4800000", "1"},
      {"HSET", "new", "f", large},
      {"RPUSH", "list", part},
      {"SORT", "list", "BY", "nosort", "GET", "#", "GET", "#", "STORE", "new"},
      {"ONCE", "id", "SET", "new", large},
      {"EVAL", "redis.call('DEL', 'k1') return redis.call('SET', 'new', ARGV[1])", "0", large}};
  for (const auto* policy : {"allkeys-lru", "volatile-lru"}) {
    begin_with(policy);
    fill("k", 100, 1000);
    limit_to(560'000);
    ASSERT_EQ(run({"RPUSH", "list", part}), ":1\r\n");
    ASSERT_TRUE(fits());
    for (const std::vector<std::string>& write : writes) {
      EXPECT_THAT(run(write), StartsWith("-OOM")) << policy << " " << write[0];
      tick();
    }
    run({"MULTI"});
    run({"DEL", "k1"});
    run({"SET", "new", large});
    EXPECT_THAT(run({"EXEC"}), testing::AllOf(StartsWith("-"), HasSubstr("OOM")));
    tick();
    EXPECT_EQ(evicted(), 0u);
    EXPECT_EQ(node->keyspace().size(0), 101u);
    EXPECT_EQ(run({"STRLEN", "k0"}), ":200\r\n");
    EXPECT_EQ(run({"LLEN", "list"}), ":1\r\n");
  }
}

TEST_F(EvictionTest, NothingIsEvictedInsideATransaction) {
  use_policy("allkeys-random");
  run({"MULTI"});
  run({"INCR", "n"});
  run({"CONFIG", "SET", "maxmemory", "1"});
  run({"INCR", "n"});
  EXPECT_EQ(run({"EXEC"}), "*3\r\n:1\r\n+OK\r\n:2\r\n");
  EXPECT_EQ(run({"GET", "n"}), "$-1\r\n");
}

TEST_F(EvictionTest, AScriptMayWriteAboveTheLimitWhileThereAreKeysToEvict) {
  use_policy("allkeys-lru");
  fill("k", 200);
  limit_to(node->used_bytes() - 30'000);
  EXPECT_EQ(run({"EVAL", "return redis.call('INCR', 'n')", "0"}), ":1\r\n");
  EXPECT_FALSE(fits());
}

TEST_F(EvictionTest, RequestIdsAreNeverEvicted) {
  run({"ONCE", "id", "INCR", "n"});
  limit_to(1);
  for (const auto* policy : {"volatile-ttl", "volatile-lfu", "allkeys-lru"}) {
    use_policy(policy);
    EXPECT_EQ(run({"ONCE", "id", "INCR", "n"}), ":1\r\n");
  }
  EXPECT_EQ(evicted(), 1u);
}

TEST_F(EvictionTest, ATrackingClientIsToldEvenIfItsOwnWriteWasTheCause) {
  use_policy("volatile-lru");
  fill("cached", 1, 1000);
  run({"HELLO", "3"});
  run({"CLIENT", "TRACKING", "ON", "NOLOOP"});
  run({"GET", "cached0"});
  limit_to_used();
  run({"SET", "a", "1"});
  EXPECT_THAT(run({"SET", "b", "1"}), HasSubstr("invalidate\r\n*1\r\n$7\r\ncached0"));
}

TEST_F(EvictionTest, AnEvictionIsAChangeForWatch) {
  use_policy("allkeys-lru");
  fill("k", 1);
  run({"WATCH", "k0"});
  run({"MULTI"});
  limit_to(1);
  EXPECT_EQ(run({"EXEC"}), "*-1\r\n");
}

TEST_F(EvictionTest, NilAndTheEventWaitForTheRecord) {
  use_policy("allkeys-lru");
  set_option("notify-keyspace-events", "Ee");
  Session& listener = connect();
  run(listener, {"SUBSCRIBE", "__keyevent@0__:evicted"});
  fill("k", 1);
  limit_to(1);
  execute(*client, {"GET", "k0"});
  EXPECT_EQ(take(*client) + take(listener), "");
  settle();
  EXPECT_EQ(take(*client), "$-1\r\n");
  EXPECT_THAT(take(listener), HasSubstr("k0"));
  EXPECT_THAT(run({"INFO", "stats"}), HasSubstr("evicted_keys:1\r\n"));
  limit_to(0);
  restart();
  EXPECT_EQ(present("k", 1), 0);
}

TEST_F(EvictionTest, ItGoesOnWhileASnapshotIsWritten) {
  use_policy("allkeys-random");
  fill("old", 3000);
  limit_to_used();
  host.us_per_look = 200;  // the snapshot takes many ticks
  run({"BGSAVE"});
  int rounds = 0;
  for (; node->persistence().snapshot_in_progress(); ++rounds) {
    ASSERT_LT(rounds, 1000);
    tick();
    fill(base::concat("new", rounds, ":"), 10);
  }
  EXPECT_GT(rounds, 3);
  EXPECT_GT(evicted(), 30u);
  EXPECT_GT(node->keyspace().size(0), 2800u);  // what the snapshot holds costs no keys
  EXPECT_EQ(node->persistence().figures().snapshots_taken, 1u);
  const storage::Digest digest = node->keyspace().digest();
  limit_to(0);
  restart();
  EXPECT_EQ(node->keyspace().digest(), digest);
}

TEST_F(EvictionTest, APauseHoldsItBack) {
  use_policy("allkeys-lru");
  fill("k", 1);
  run({"CLIENT", "PAUSE", "1000", "WRITE"});
  limit_to(1);
  tick();
  EXPECT_EQ(run({"EXISTS", "k0"}), ":1\r\n");
  advance_ms(1000);
  EXPECT_EQ(run({"EXISTS", "k0"}), ":0\r\n");
}

TEST_F(EvictionTest, AFullDiskBringsTheKeysBackAndStopsIt) {
  use_policy("allkeys-lru");
  fill("k", 20);
  host.disk.set_capacity(host.disk.used_bytes());
  execute(connect(), {"SET", "large", std::string(400'000, 'v')});
  limit_to(1);
  tick();
  ASSERT_EQ(present("k", 20), 0);
  settle();
  tick();
  EXPECT_THAT(run({"SET", "k", "v"}), StartsWith("-MISCONF"));
  EXPECT_EQ(present("k", 20), 20);
}

TEST_F(EvictionTest, AFrequencySurvivesChangesAndFallsWithTime) {
  use_policy("allkeys-lfu");
  set_option("lfu-log-factor", "0");
  run({"SET", "k", "v"});
  EXPECT_EQ(frequency("k"), 5);
  run({"GET", "k"});
  run({"SET", "k", std::string(5000, 'v')});
  run({"APPEND", "k", "v"});
  run({"EXPIRE", "k", "100000"});
  run({"RENAME", "k", "other"});
  EXPECT_EQ(frequency("other"), 10);
  advance_ms(180'000);
  EXPECT_EQ(frequency("other"), 7);
  advance_ms(600'000);
  EXPECT_EQ(frequency("other"), 0);
  EXPECT_THAT(run({"OBJECT", "IDLETIME", "other"}), HasSubstr("idle time not tracked"));
  restart();
  EXPECT_EQ(frequency("other"), 5);
}

TEST_F(EvictionTest, AFrequencyRisesEverMoreSlowlyAndEndsAt255) {
  use_policy("allkeys-lfu");
  set_option("lfu-decay-time", "0");
  run({"SET", "k", "v"});
  for (int i = 0; i < 1000; ++i) run({"GET", "k"});
  advance_ms(3'600'000);
  EXPECT_NEAR(frequency("k"), 19, 5);
  const std::string dump = run({"DUMP", "k"});
  const size_t begin = dump.find('\n') + 1;
  run({"RESTORE", "top", "0", dump.substr(begin, dump.size() - begin - 2), "FREQ", "255"});
  set_option("lfu-log-factor", "0");
  run({"GET", "top"});
  EXPECT_EQ(frequency("top"), 255);
}

TEST_F(EvictionTest, AReportIsBoundedAndAlsoHasLateUses) {
  use_policy("allkeys-lru");
  fill("k", 1);
  KeyUsage& usage = node->eviction().usage();
  usage.for_nodes().set_wanted(true);
  const storage::Entry& entry = *node->keyspace().find(0, "k0");
  for (size_t i = 0; i < 4 * kMaxUsedKeys; ++i) {
    entry.touch(0);
    usage.note(node->keyspace(), static_cast<int>(i / kMaxUsedKeys), entry);
  }
  const std::vector<UsedKey> report = usage.for_nodes().take_report(0);
  EXPECT_EQ(report.size(), kMaxUsedKeys);
  int late = 0;
  for (const UsedKey& key : report) late += key.database == 3;
  EXPECT_NEAR(late, kMaxUsedKeys / 4.0, 100);
}

}  // namespace
}  // namespace kvorum::server
