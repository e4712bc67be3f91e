// Published messages that reach a node while it starts.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "server/cluster/pubsub/message_sender.h"
#include "tests/simulation/scenario.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

constexpr std::string_view kCountAndPublish =
    "redis.call('INCR', 'n') redis.call('PUBLISH', 'c', ARGV[1]) return 1";

// The time that a message waits for its record comes from the membership, which a loading node does
// not have yet.
TEST(ScenarioStartingNodeTest, ANodeThatStillLoadsTakesAMessage) {
  Scenario story(3);
  story.elect();
  const Endpoint late = story.follower();
  story.wipe(late);
  story.node(late).configure = [](server::Options& options) {
    options.notify_keyspace_events = "KEA";
  };
  story.node(late).stick_disk(story.simulation().world().now_us() + 2'000'000);
  story.start(late);
  story.run_ms(1500);
  const storage::NodeId id{static_cast<uint16_t>(late)};
  ASSERT_NE(cluster_of(*story.node(story.leader()).node()).ready_link(id), nullptr);
  EXPECT_EQ(story.client(story.leader()).ask({"EVAL", kCountAndPublish, "0", "early"}), "1");
  story.run_ms(50);
  ASSERT_FALSE(story.node(late).loaded());
  story.expect_recovery();
}

// A follower's time lags by the delay of heartbeats, so an old record can seem to have been made
// after the subscription. The leader has given the node up, or it would send the old message too.
TEST(ScenarioStartingNodeTest, AMessageFromBeforeItsStartDoesNotFollowLaterOnes) {
  Scenario story(3, [](Parameters& parameters) { parameters.snapshot_wal_bytes = 8 << 20; });
  story.elect();
  const Endpoint leader = story.leader(), late = story.follower();
  ScenarioClient publisher = story.client(leader);
  story.crash(late);
  ASSERT_EQ(publisher.ask({"PUBLISH", "c", "given up"}), "0");
  story.run_ms(server::MessageSender::kKeptUs / 1000 + 1000);
  network_of(story).block(leader, late);
  network_of(story).block(late, leader);
  story.start(late);
  ASSERT_TRUE(story.simulation().run_until([&] { return story.node(late).loaded(); }, 1'000'000));
  ScenarioClient subscriber = story.client(late);
  subscriber.send({"HELLO", "3"});
  subscriber.answer();
  // So that it subscribes as soon as the leader is heard, and does not catch up first.
  ASSERT_EQ(subscriber.ask({"CLIENT", "CONSISTENCY", "SESSION"}), "OK");
  subscriber.send({"SUBSCRIBE", "c"});
  // The leader sends the rest only when the node has answered to the first of these.
  const std::string value(40'000, 'v');
  for (int i = 0; i < 5; ++i) ASSERT_EQ(publisher.ask({"SET", "k", value}), "OK");

  // One message is published during the handshake and one when the client has subscribed. From then
  // on the link is slow, so a late heartbeat comes before the rest of the records.
  int step = 0;
  network_of(story).watch([&](Endpoint from, Endpoint to, std::string_view bytes) {
    if (step == 0 && from == leader && to == late) {
      publisher.send({"EVAL", std::string(kCountAndPublish), "0", "before"});
      ++step;
    } else if (step == 1 && from == late && bytes.find("SUBSCRIBERS") != std::string_view::npos) {
      publisher.send({"PUBLISH", "c", "after"});
      network_of(story).slow_down(late, 300'000);
      ++step;
    }
  });
  std::vector<std::string> heard;
  subscriber.listen([&](const std::string& push) { heard.push_back(push); });
  network_of(story).slow_down(late, 20'000);
  story.reconnect();
  story.run_ms(3000);
  network_of(story).watch(nullptr);
  EXPECT_THAT(heard, testing::ElementsAre("[subscribe c 1]", "[message c after]"));
  network_of(story).slow_down(late, 0);
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
