// A standalone node that becomes the first of three members, while a client counts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <string>

#include "storage/log/wal.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

class GrowthStory {
 public:
  explicit GrowthStory(const std::function<void(Parameters&)>& adjust = nullptr)
      : story(1, [&](Parameters& parameters) {
          parameters.spares = 2;
          if (adjust) adjust(parameters);
        }) {
    story.elect();
    for (const Endpoint id : {2, 3}) story.node(id).configure = as_member;
  }

  static void as_member(server::Options& options) {
    options.cluster_id = "grown";
    options.cluster_secret = kClusterSecret;
    options.peers = {"1=node-1:7000", "2=node-2:7000", "3=node-3:7000"};
  }
  // One INCR after the other, until the connection ends.
  void count() {
    ScenarioClient& client = counters_.emplace_back(story.client(1));
    client.listen([this, &client](const std::string& reply) {
      const auto number = base::parse_integer<int64_t>(reply);
      if (!number.has_value()) errors += reply;
      if (number.has_value() && *number <= acknowledged) errors += "counts again: " + reply;
      acknowledged = number.value_or(acknowledged);
      if (!counting_) return;
      story.simulation().world().queue.after(20'000, [&client] { client.send({"INCR", "n"}); });
    });
    client.send({"INCR", "n"});
  }
  // CONFIG SET, and CONFIG REWRITE.
  void configure() {
    EXPECT_EQ(
        story.client(1).ask({"CONFIG", "SET", "cluster-id", "grown", "cluster-secret",
                             kClusterSecret, "peers", "1=node-1:7000,2=node-2:7000,3=node-3:7000"}),
        "OK");
    story.node(1).configure = as_member;
  }
  // As an operator would: again until it is done.
  void add(Endpoint id) {
    for (int attempt = 0; attempt < 100; ++attempt) {
      const std::string reply = story.client(1).ask(
          {"MEMBER", "ADD", std::to_string(id), base::concat("node-", id, ":7000")});
      if (reply == "OK" || reply.find("is a member already") != std::string::npos) return;
      story.run_ms(100);
    }
    ADD_FAILURE() << "node " << id << " cannot be added";
  }
  void grow() {
    for (const Endpoint id : {2, 3}) story.start(id);
    for (const Endpoint id : {2, 3}) add(id);
    ASSERT_TRUE(story.simulation().run_until(
        [this] {
          return std::ranges::all_of(story.simulation().nodes(), [](const auto& each) {
            return each->loaded() && cluster_of(*each->node()).voters() == 3 &&
                   cluster_of(*each->node()).replica().membership_committed();
          });
        },
        30 * kSecondUs))
        << story.simulation().world().verdict.text();
  }
  // The new nodes have all that was acknowledged, and the first does not go on by itself.
  void expect_cluster() {
    counting_ = false;
    story.run_ms(500);
    story.crash(1);
    story.wait_for_leader();
    const std::string counted = story.client(story.leader()).ask({"INCR", "n"});
    EXPECT_GT(base::parse_integer<int64_t>(counted).value_or(0), acknowledged) << counted;
    for (const Endpoint id : {2, 3}) story.crash(id);
    story.start(1);
    story.run_ms(500);
    EXPECT_THAT(story.client(1).ask({"INCR", "n"}), testing::StartsWith("-CLUSTERDOWN"));
    for (const Endpoint id : {2, 3}) story.start(id);
    story.run_ms(4000);
    for (const Endpoint id : {1, 2, 3}) {
      EXPECT_EQ(story.client(id).ask({"GET", "n"}), counted);
      EXPECT_EQ(story.node(id).node()->keyspace().digest(),
                story.node(1).node()->keyspace().digest());
    }
    story.expect_well();
  }

  int64_t acknowledged = 0;
  std::string errors;

 private:
  std::deque<ScenarioClient> counters_;
  bool counting_ = true;

 public:
  Scenario story;  // last, as its events refer to the others
};

TEST(ScenarioGrowthTest, NoWriteFailsWhetherTheDataComesAsLogOrAsSnapshot) {
  for (const bool snapshot : {false, true}) {
    GrowthStory growth([&](Parameters& parameters) {
      parameters.segment_bytes = 8 << 10;
      if (!snapshot) parameters.snapshot_wal_bytes = 0;
    });
    growth.count();
    ScenarioClient client = growth.story.client(1);
    for (int i = 0; snapshot && i < 60; ++i) {
      ASSERT_EQ(client.ask({"SET", std::to_string(i), std::string(2000, 'x')}), "OK");
    }
    growth.story.run_ms(1500);
    ASSERT_EQ(log_of(growth.story, 1).wal().oldest_lsn() > storage::Lsn{1}, snapshot);
    growth.configure();
    const int64_t before = growth.acknowledged;
    ASSERT_NO_FATAL_FAILURE(growth.grow());
    EXPECT_GT(growth.acknowledged, before);
    growth.expect_cluster();
    EXPECT_EQ(growth.errors, "");
  }
}

TEST(ScenarioGrowthTest, TheNewNodesFoundNoClusterWhileTheyWait) {
  GrowthStory growth;
  for (const Endpoint id : {2, 3}) growth.story.start(id);
  growth.story.run_ms(2000);
  growth.configure();
  growth.story.crash(1);
  growth.story.run_ms(2000);
  growth.story.start(1);
  growth.story.run_ms(3000);
  for (const Endpoint id : {2, 3}) EXPECT_FALSE(growth.story.node(id).loaded());
  growth.count();
  ASSERT_NO_FATAL_FAILURE(growth.grow());
  growth.expect_cluster();
}

TEST(ScenarioGrowthTest, ThePowerMayFailAtAnyWriteOfTheGrowth) {
  for (uint64_t calls = 0; calls < 60; calls += calls < 12 ? 1 : 6) {
    SCOPED_TRACE(base::concat("after ", calls, " calls"));
    GrowthStory growth([&](Parameters& parameters) { parameters.seed = 1 + calls; });
    ASSERT_EQ(growth.story.client(1).ask({"INCR", "n"}), "1");
    growth.acknowledged = 1;
    // In every other story the snapshot has the membership of the standalone node.
    if (calls % 2 == 1) {
      ASSERT_EQ(growth.story.client(1).ask({"SAVE"}), "OK");
    }
    growth.configure();
    if (calls >= 12) growth.count();
    growth.story.node(1).lose_power_after(calls);
    ASSERT_NO_FATAL_FAILURE(growth.grow());
    growth.story.node(1).heal_disk();
    growth.expect_cluster();
    EXPECT_THAT(growth.errors, testing::Not(testing::HasSubstr("counts again")));
  }
}

TEST(ScenarioGrowthTest, TheDirectoryOfAnOlderBuildGrowsAndKeepsItsVersion) {
  GrowthStory growth([](Parameters& each) { each.first_build = storage::kOldestRunningVersion; });
  ASSERT_EQ(growth.story.client(1).ask({"INCR", "n"}), "1");
  growth.story.crash(1);
  for (const Endpoint id : {1, 2, 3}) growth.story.node(id).install(storage::newest_version());
  growth.story.start(1);
  growth.story.wait_for_leader();
  growth.count();
  growth.configure();
  ASSERT_NO_FATAL_FAILURE(growth.grow());
  EXPECT_EQ(replica_of(growth.story, 2).version(), storage::kOldestRunningVersion);
  EXPECT_EQ(growth.story.client(1).ask({"MEMBER", "UPGRADE"}), "OK");
  growth.expect_cluster();
}

// Records from before the node knew of peers are not in memory, where a follower needs them.
TEST(ScenarioGrowthTest, NoMemberIsAddedWhileEarlierWritesAreNotOnDisk) {
  GrowthStory growth;
  growth.story.node(1).stick_disk(growth.story.simulation().world().now_us() + kSecondUs);
  ScenarioClient writer = growth.story.client(1);
  writer.send({"INCR", "n"});
  growth.configure();
  EXPECT_THAT(growth.story.client(1).ask({"MEMBER", "ADD", "2", "node-2:7000"}),
              testing::StartsWith("-TRYAGAIN"));
  EXPECT_EQ(writer.answer(), "1");
  growth.acknowledged = 1;
  ASSERT_NO_FATAL_FAILURE(growth.grow());
  growth.expect_cluster();
}

}  // namespace
}  // namespace kvorum::simulation
