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

TEST(ScenarioEvictionTest, AFollowerWithALowerLimitEvictsOnlyOnceItLeads) {
  Scenario story(3, [](Parameters& parameters) { parameters.maxmemory_policy = "allkeys-lru"; });
  story.elect();
  const Endpoint small = story.follower();
  ScenarioClient client = story.client(small);
  ASSERT_EQ(client.ask({"CONFIG", "SET", "maxmemory", "1"}), "OK");
  ASSERT_EQ(client.ask({"MSET", "a", "1", "b", "2"}), "OK");
  story.run_ms(300);
  EXPECT_EQ(client.ask({"MGET", "a", "b"}), "[1 2]");
  story.hand_over(small);
  story.run_ms(300);
  for (Endpoint id = 1; id <= 3; ++id) EXPECT_EQ(keys_held_by(story, id), 0u);
  ASSERT_EQ(client.ask({"CONFIG", "SET", "maxmemory", "0"}), "OK");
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
  ASSERT_EQ(client.ask({"CONFIG", "SET", "maxmemory", "1"}), "OK");
  EXPECT_EQ(client.ask({"GET", "a"}, 50), "silence");
  ASSERT_EQ(keys_held_by(story, old), 0u);
  ASSERT_EQ(story.client(old).ask({"CONFIG", "SET", "maxmemory", "0"}), "OK");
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

// Writes each key once, and reads earlier ones, at any node.
class CacheUser {
 public:
  CacheUser(Scenario& story, uint64_t seed) : story_(story), random_(seed) {}

  void step() {
    ScenarioClient client = story_.client(static_cast<Endpoint>(random_.between(1, 3)));
    for (int i = 0; i < 4; ++i) {
      if (!write(client) || !read(client)) return story_.run_ms(50);
    }
  }
  size_t seen_gone() const { return gone_.size(); }

 private:
  static std::string value_of(const std::string& key) {
    return key + std::string(kCachedBytes, 'v');
  }
  // Both: false if there was no usable answer.
  bool write(ScenarioClient& client) {
    const std::string key = base::concat("cached", next_++);
    const std::string reply = client.ask({"SET", key, value_of(key), "EX", "2000000000"}, 300);
    EXPECT_FALSE(reply.starts_with("-OOM"));
    if (reply == "OK") written_.push_back(key);
    return reply == "OK";
  }
  bool read(ScenarioClient& client) {
    const std::string key = random_.pick(written_);
    const std::string reply = client.ask({"GET", key}, 300);
    if (reply == "silence" || reply == "closed" || reply.starts_with('-')) return false;
    if (reply == "nil") gone_.insert(key);
    EXPECT_EQ(reply, gone_.contains(key) ? "nil" : value_of(key));
    return true;
  }

  Scenario& story_;
  Random random_;
  int next_ = 0;
  std::vector<std::string> written_;
  std::set<std::string> gone_;
};

void use_cache_under_faults(std::string_view policy, uint64_t seed) {
  SCOPED_TRACE(base::concat(policy, ", seed ", seed));
  Scenario story(3, [&](Parameters& parameters) {
    parameters.seed = seed;
    parameters.maxmemory = kCacheLimitBytes;
    parameters.maxmemory_policy = policy;
    parameters.fault_interval_us = 1'000'000;
    using enum Fault;
    for (const Fault fault : {kCrash, kPowerCutInsideWrite, kTransfer, kIsolate, kPause, kSlowDisk,
                              kDiskFull, kConnectionBreak, kClockJump}) {
      parameters.weight(fault) = 1;
    }
  });
  story.elect();
  ASSERT_EQ(story.client(story.leader()).ask({"SET", "lasting", "1"}), "OK");
  story.simulation().nemesis().start();
  CacheUser user(story, seed);
  for (int steps = 0; steps < 1000 && user.seen_gone() < 25; ++steps) user.step();
  EXPECT_GE(user.seen_gone(), 25u);
  story.expect_recovery();
  ASSERT_NE(story.leader(), 0u);
  EXPECT_NEAR(static_cast<double>(story.node(story.leader()).node()->used_bytes()),
              kCacheLimitBytes, 2 * kCachedBytes);
  if (policy.starts_with("volatile")) {
    EXPECT_EQ(story.client(story.follower()).ask({"GET", "lasting"}), "1");
  }
}

TEST(ScenarioEvictionTest, UnderFaultsAnEvictedKeyNeverComesBack) {
  uint64_t seed = 0;
  for (const auto* policy : {"allkeys-lru", "allkeys-lfu", "allkeys-random"}) {
    use_cache_under_faults(policy, ++seed);
  }
}

TEST(ScenarioEvictionTest, UnderFaultsVolatilePoliciesKeepKeysWithoutExpiry) {
  uint64_t seed = 10;
  for (const auto* policy : {"volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl"}) {
    use_cache_under_faults(policy, ++seed);
  }
}

}  // namespace
}  // namespace kvorum::simulation
