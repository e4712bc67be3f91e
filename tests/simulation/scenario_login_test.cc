// What a node answers while it cannot be sure of the cluster's login.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "server/engine/access/access.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

// The member that is down may have a password in its files, and is waited for one second.
TEST(ScenarioLoginTest, AWipedNodeThatDoesNotKnowTheLoginYetAsksToTryAgain) {
  Scenario story(5, [](Parameters& parameters) { parameters.write_timeout_ms = 300; });
  story.elect();
  story.run_ms(1000);
  const Endpoint down = story.follower(0), wiped = story.follower(1);
  story.crash(down);
  story.wipe(wiped);
  story.start(wiped);
  const auto follows = [&] {
    return story.node(wiped).loaded() && story.node(wiped).node()->cluster_status().started &&
           cluster_of(*story.node(wiped).node()).leader() != storage::kNobody;
  };
  ASSERT_TRUE(step_until(story, follows, 10 * kSecondUs));
  story.run_ms(100);
  ASSERT_FALSE(story.node(wiped).node()->access().logins().knows_cluster_login());
  ScenarioClient client = story.client(wiped);
  EXPECT_EQ(client.ask({"PING"}), "PONG");
  EXPECT_THAT(client.ask({"GET", "k"}),
              testing::StartsWith("-TRYAGAIN This node does not know the cluster's login yet"));
  story.run_ms(1000);
  EXPECT_EQ(client.ask({"GET", "k"}), "nil");
  story.expect_recovery();
}

TEST(ScenarioLoginTest, AFollowerThatStaysBehindRefusesAWithdrawnPassword) {
  Scenario story(3, [](Parameters& parameters) {
    parameters.max_uncommitted_bytes = 2 << 10;
    parameters.write_timeout_ms = 300;
  });
  story.elect();
  const Endpoint behind = story.follower();
  ScenarioClient admin = story.client(story.leader());
  ASSERT_EQ(admin.ask({"CONFIG", "SET", "requirepass", "old"}), "OK");
  ASSERT_EQ(admin.ask({"AUTH", "old"}), "OK");
  story.run_ms(200);
  // The follower's window fills, so it gets no more records. It still hears the leader.
  story.node(behind).stick_disk(story.simulation().world().now_us() + 2 * kSecondUs);
  ASSERT_EQ(admin.ask({"SET", "long", std::string(4000, 'x')}), "OK");
  ASSERT_EQ(admin.ask({"CONFIG", "SET", "requirepass", "new"}), "OK");
  ScenarioClient late = story.client(behind);
  EXPECT_THAT(late.ask({"AUTH", "old"}), testing::StartsWith("-TRYAGAIN This node is behind"));
  story.run_ms(3000);
  EXPECT_THAT(late.ask({"AUTH", "old"}), testing::StartsWith("-WRONGPASS"));
  EXPECT_EQ(late.ask({"AUTH", "new"}), "OK");
  story.expect_well();
}

}  // namespace
}  // namespace kvorum::simulation
