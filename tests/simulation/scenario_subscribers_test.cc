// Subscribers are counted over all nodes, through faults that close no connection.
#include <gtest/gtest.h>

#include "server/cluster/pubsub/subscriber_reports.h"
#include "tests/simulation/scenario.h"

namespace kvorum::simulation {
namespace {

TEST(ScenarioSubscribersTest, OnlyReachableNodesAreCounted) {
  constexpr int64_t kNoticedMs = server::SubscriberReports::kSilenceUs / 1000 + 300;
  Scenario story(3);
  story.elect();
  const Endpoint leader = story.leader(), other = story.follower(1);
  ScenarioClient client = story.client(story.follower(0));
  for (Endpoint id = 1; id <= 3; ++id) {
    ASSERT_EQ(story.client(id).ask({"SUBSCRIBE", "c"}), "[subscribe c 1]");
  }
  story.run_ms(kNoticedMs);
  EXPECT_EQ(client.ask({"PUBSUB", "NUMSUB", "c"}), "[c 3]");

  story.cut_off(other);
  story.run_ms(kNoticedMs);
  EXPECT_EQ(client.ask({"PUBSUB", "NUMSUB", "c"}), "[c 2]");
  EXPECT_EQ(story.client(other).ask({"PUBSUB", "NUMSUB", "c"}),
            "-CLUSTERDOWN The cluster has no leader");
  story.reconnect();
  story.run_ms(kNoticedMs);
  EXPECT_EQ(client.ask({"PUBSUB", "NUMSUB", "c"}), "[c 3]");

  story.power_cut(leader);
  story.run_ms(kNoticedMs);
  EXPECT_EQ(client.ask({"PUBSUB", "NUMSUB", "c"}), "[c 2]");
  story.start(leader);
  story.run_ms(kNoticedMs);
  for (Endpoint id = 1; id <= 3; ++id) {
    EXPECT_EQ(story.client(id).ask({"PUBSUB", "NUMSUB", "c"}), "[c 2]");
  }
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
