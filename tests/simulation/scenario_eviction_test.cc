// Eviction through failovers and other faults.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "base/text.h"
#include "tests/simulation/scenario.h"

namespace kvorum::simulation {
namespace {

// An empty table, and some twenty values of kCachedBytes.
constexpr uint64_t kCacheLimitBytes = 160'000;
constexpr size_t kCachedBytes = 1000;

void merge_and_evict(Parameters& parameters) {
  parameters.write_quorum = "1";
  parameters.divergence = "merge";
  parameters.maxmemory_policy = "allkeys-lru";
}

size_t keys_held_by(Scenario& story, Endpoint id) {
  return story.node(id).node()->keyspace().size(0);
}

// As if it were in this node's file: CONFIG SET would change all nodes.
void set_own_maxmemory(Scenario& story, Endpoint id, std::string_view value) {
  story.node(id).post([&story, id, value] {
    server::Node& node = *story.node(id).node();
    ASSERT_TRUE(node.options().set(*server::OptionTable::find("maxmemory"), value).ok());
    node.options_changed();
  });
  story.run_ms(5);
}

TEST(ScenarioEvictionTest, AFollowerWithALowerLimitEvictsOnlyOnceItLeads) {
  Scenario story(3, [](Parameters& parameters) { parameters.maxmemory_policy = "allkeys-lru"; });
  story.elect();
  const Endpoint small = story.follower();
  ScenarioClient client = story.client(small);
  set_own_maxmemory(story, small, "1");
  ASSERT_EQ(client.ask({"MSET", "a", "1", "b", "2"}), "OK");
  story.run_ms(300);
  EXPECT_EQ(client.ask({"MGET", "a", "b"}), "[1 2]");
  story.hand_over(small);
  story.run_ms(300);
  for (Endpoint id = 1; id <= 3; ++id) EXPECT_EQ(keys_held_by(story, id), 0u);
  set_own_maxmemory(story, small, "0");
  story.expect_recovery();
}

TEST(ScenarioEvictionTest, WhatADeposedLeaderHasEvictedIsNeitherShownNorMerged) {
  Scenario story(3, merge_and_evict);
  story.elect();
  const Endpoint old = story.leader();
  ScenarioClient client = story.client(old);
  ASSERT_EQ(client.ask({"SET", "a", "1"}), "OK");
  story.run_ms(200);
  story.cut_off(old);
  ASSERT_EQ(client.ask({"SET", "b", "2"}), "OK");
  set_own_maxmemory(story, old, "1");
  EXPECT_EQ(client.ask({"GET", "a"}, 50), "silence");
  ASSERT_EQ(keys_held_by(story, old), 0u);
  set_own_maxmemory(story, old, "0");
  story.run_ms(1500);
  story.reconnect();
  story.run_ms(3000);
  EXPECT_NE(client.answer(), "nil");
  for (Endpoint id = 1; id <= 3; ++id) EXPECT_EQ(story.client(id).ask({"MGET", "a", "b"}), "[1 2]");
  story.expect_recovery();
}

// These tombstones are larger than their keys, and stay while a voter is away.
TEST(ScenarioEvictionTest, TombstonesCostNoKeys) {
  Scenario story(3, merge_and_evict);
  story.elect();
  story.crash(story.follower());
  ScenarioClient client = story.client(story.leader());
  const auto write = [&](int from, int to) {
    for (int i = from; i < to; ++i) ASSERT_EQ(client.ask({"SET", std::to_string(i), "v"}), "OK");
  };
  write(0, 20);
  const size_t used = story.node(story.leader()).node()->used_bytes();
  ASSERT_EQ(client.ask({"CONFIG", "SET", "maxmemory", std::to_string(used)}), "OK");
  write(20, 50);
  EXPECT_NEAR(static_cast<int>(keys_held_by(story, story.leader())), 18, 3);
  story.expect_recovery();
}

// Writes each key once, and reads earlier ones, at any node. So the committed log may change a key
// twice: one record writes it, and one evicts it.
class CacheUser {
 public:
  explicit CacheUser(Scenario& story)
      : story_(story),
        parameters_(story.simulation().world().parameters),
        model_(story.simulation().logs().model()),
        random_(parameters_.seed) {}

  void step() {
    ScenarioClient client =
        story_.client(static_cast<Endpoint>(random_.between(1, parameters_.nodes)));
    for (int i = 0; i < 4; ++i) {
      if (!write(client) || !read(client)) break;
    }
    story_.run_ms(100);
  }
  int evictions_seen() const { return static_cast<int>(seen_gone_.size()); }

  void check_log() const {
    for (const std::string& key : keys_) {
      const std::vector<uint64_t> changes = model_.changes_of(key, 0);
      if (changes.size() < 2) continue;
      EXPECT_TRUE(model_.is_eviction(changes[1])) << key;
      EXPECT_EQ(changes.size(), 2u) << key << " has come back";
    }
  }

 private:
  static std::string value_of(const std::string& key) {
    return key + std::string(kCachedBytes, 'v');
  }
  // Both: false if there was no usable answer.
  bool write(ScenarioClient& client) {
    const std::string& key = keys_.emplace_back(base::concat("cached", keys_.size()));
    const std::string reply = client.ask({"SET", key, value_of(key), "EX", "2000000000"}, 300);
    EXPECT_FALSE(reply.starts_with("-OOM"));
    return reply == "OK";
  }
  bool read(ScenarioClient& client) {
    const std::string key = random_.pick(keys_);
    const size_t changes_before = model_.changes_of(key, 0).size();
    const std::string reply = client.ask({"GET", key}, 300);
    if (reply == "silence" || reply == "closed" || reply.starts_with('-')) return false;
    if (reply != "nil") {
      EXPECT_EQ(reply, value_of(key));
      EXPECT_LT(changes_before, 2u) << key << " was read after its eviction";
    } else if (changes_before > 0) {
      EXPECT_EQ(model_.changes_of(key, 0).size(), 2u) << key << " is gone without a record";
      seen_gone_.insert(key);
    }
    return true;
  }

  Scenario& story_;
  const Parameters& parameters_;
  const CommittedModel& model_;
  Random random_;
  std::vector<std::string> keys_;
  std::set<std::string> seen_gone_;
};

// The seed's random world, with three fixed members and without the usual clients.
Parameters draw_cache_world(std::string_view policy, uint64_t seed) {
  Parameters parameters = Parameters::draw(seed);
  parameters.nodes = 3;
  parameters.lonely_leaders = false;
  parameters.witnesses.clear();
  parameters.weight(Fault::kWitnessTurned) = 0;
  parameters.spares = parameters.clients = parameters.request_clients = 0;
  parameters.weight(Fault::kMemberChange) = 0;
  parameters.first_build = storage::newest_version();
  parameters.read_consistency = "linearizable";
  parameters.maxmemory = kCacheLimitBytes;
  parameters.maxmemory_policy = policy;
  return parameters;
}

void use_cache_under_faults(std::string_view policy, uint64_t seed) {
  SCOPED_TRACE(base::concat(policy, ", seed ", seed));
  Scenario story(3, [&](Parameters& parameters) { parameters = draw_cache_world(policy, seed); });
  Simulation& simulation = story.simulation();
  const World& world = simulation.world();
  story.elect();
  story.run_ms(500);
  ASSERT_EQ(story.client(story.leader()).ask({"SET", "lasting", "1"}), "OK");
  story.run_ms(500);  // the write quorum may be 1

  CacheUser user(story);
  const auto use_until_evictions = [&](int more) {
    const int wanted = user.evictions_seen() + more;
    for (int steps = 0; steps < 300 && user.evictions_seen() < wanted; ++steps) user.step();
    EXPECT_GE(user.evictions_seen(), wanted) << world.verdict.text();
  };
  use_until_evictions(1);
  simulation.nemesis().start();
  const int64_t end_us = world.now_us() + world.parameters.duration_us;
  while (world.now_us() < end_us && !world.verdict.failed()) user.step();
  simulation.heal();
  use_until_evictions(25);

  story.run_ms(1000);
  ASSERT_NO_FATAL_FAILURE(story.wait_for_leader());
  EXPECT_NEAR(static_cast<double>(story.node(story.leader()).node()->used_bytes()),
              kCacheLimitBytes, 2 * kCachedBytes);
  // The clients that check the recovery expect their keys to stay.
  for (Endpoint id = 1; id <= 3; ++id) {
    ASSERT_EQ(story.client(id).ask({"CONFIG", "SET", "maxmemory", "0"}), "OK");
  }
  story.expect_recovery();
  user.check_log();
  if (policy.starts_with("volatile")) {
    EXPECT_EQ(story.client(story.follower()).ask({"GET", "lasting"}), "1");
  }
}

TEST(ScenarioEvictionTest, UnderFaultsAnEvictedKeyNeverComesBack) {
  uint64_t seed = 12;
  for (const auto* policy : {"allkeys-lru", "allkeys-lfu", "allkeys-random", "allkeys-lrm"}) {
    use_cache_under_faults(policy, ++seed);
  }
}

TEST(ScenarioEvictionTest, UnderFaultsVolatilePoliciesKeepKeysWithoutExpiry) {
  uint64_t seed = 8;
  for (const auto* policy : {"volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl"}) {
    use_cache_under_faults(policy, ++seed);
  }
}

}  // namespace
}  // namespace kvorum::simulation
