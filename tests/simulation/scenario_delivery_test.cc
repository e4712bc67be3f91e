// Messages, jobs and pipelines at all nodes: through planned changes nothing is lost or out of
// order, and a fault costs no more than it has to.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

// A seed draws the network, the pipelines, and the node and microsecond of each change or fault.
Parameters delivery_world(uint64_t seed) {
  Random random(seed);
  Parameters parameters;
  parameters.seed = seed;
  parameters.nodes = seed % 4 == 0 ? 5 : 3;
  parameters.clients = 0;
  parameters.delivery_clients = true;
  parameters.latency_us = random.between(50, 500);
  parameters.jitter_us = random.between(10, 2 * parameters.latency_us);
  parameters.sync_us = random.between(50, 1000);
  parameters.soon_us = random.one_in(2) ? 1000 : 0;
  parameters.window_bytes = random.one_in(2) ? 2 << 10 : 64 << 10;
  return parameters;
}

void run_planned_changes(const std::vector<Fault>& changes, uint64_t seeds) {
  for (uint64_t seed = 1; seed <= seeds; ++seed) {
    Parameters parameters = delivery_world(seed);
    parameters.planned_changes = changes;
    Simulation simulation(parameters, /*print=*/false);
    simulation.start_nodes();
    simulation.make_planned_changes();
    EXPECT_EQ(simulation.judge().failure, "") << "seed " << seed;
  }
}

TEST(ScenarioDeliveryTest, HandOversLoseNothing) {
  run_planned_changes(std::vector(4, Fault::kTransfer), 16);
}

TEST(ScenarioDeliveryTest, CleanStopsLoseNothing) {
  run_planned_changes(std::vector(4, Fault::kCleanStop), 16);
}

TEST(ScenarioDeliveryTest, ARemovalLosesNothing) {
  run_planned_changes({Fault::kMemberChange}, 24);
}

TEST(ScenarioDeliveryTest, UnderFaultsRepliesAreExactAndNothingArrivesTwice) {
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    Parameters parameters = delivery_world(seed);
    parameters.duration_us = 5 * kSecondUs;
    parameters.fault_interval_us = 300'000;
    for (const Fault fault : {Fault::kCrash, Fault::kCleanStop, Fault::kPause, Fault::kTransfer,
                              Fault::kIsolate, Fault::kConnectionBreak}) {
      parameters.weight(fault) = fault == Fault::kConnectionBreak ? 3 : 1;
    }
    EXPECT_EQ(Simulation(parameters, /*print=*/false).run().failure, "") << "seed " << seed;
  }
}

TEST(ScenarioDeliveryTest, ANewLeaderDeliversARecordsMessageBeforeItEndsASubscription) {
  Scenario story(3);
  story.elect();
  const Endpoint old = story.leader(), next = story.follower(), third = other_than(old, next);
  ScenarioClient listener = subscriber_at(story, next, "news"), publisher = story.client(next);
  // Only `next` gets the record, and the old leader never hears of that.
  network_of(story).block(old, third);
  const storage::Lsn before = log_of(story, old).last().lsn;
  for (const auto& words : std::vector<std::vector<std::string>>{
           {"MULTI"}, {"SET", "k", "v"}, {"PUBLISH", "news", "last"}, {"EXEC"}}) {
    publisher.send(words);
  }
  ASSERT_TRUE(step_until(
      story, [&] { return log_of(story, next).last().lsn > before; }, kSecondUs));
  story.power_cut(old);
  ASSERT_TRUE(step_until(
      story, [&] { return replica_of(story, next).leading(); }, 10 * kSecondUs));
  story.node(third).stick_disk(story.simulation().world().now_us() + 100'000);
  EXPECT_EQ(listener.ask({"UNSUBSCRIBE", "news"}), "[message news last]");
  EXPECT_EQ(listener.answer(), "[unsubscribe news 0]");
  story.expect_recovery();
}

TEST(ScenarioDeliveryTest, AWatchSeesAChangeWhileItsNodeIsCutOff) {
  Scenario story(3);
  story.elect();
  const Endpoint leader = story.leader(), follower = story.follower();
  ScenarioClient client = story.client(follower);
  ASSERT_EQ(client.ask({"WATCH", "k"}), "OK");
  story.cut_off(follower);
  story.run_ms(2000);  // the leader closes its connections
  ASSERT_EQ(story.client(leader).ask({"SET", "k", "of another client"}), "OK");
  story.reconnect();
  story.run_ms(2000);
  ASSERT_EQ(story.leader(), leader);
  ASSERT_EQ(client.ask({"MULTI"}), "OK");
  ASSERT_EQ(client.ask({"SET", "k", "v"}), "QUEUED");
  EXPECT_EQ(client.ask({"EXEC"}), "nil");
  story.expect_recovery();
}

class ScenarioMessagesTest : public testing::Test {
 protected:
  explicit ScenarioMessagesTest(int nodes = 3) : story_(nodes) {}
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(story_.elect());
    story_.run_ms(500);  // until all nodes have connected to each other
    leader_ = story_.leader();
    near_ = story_.follower(0);
    far_ = story_.follower(1);
  }
  // Returns when the other nodes know of the subscriber.
  void subscribe(Endpoint node, std::vector<std::string>& heard) {
    subscriber_at(story_, node, "c").listen([&heard](const std::string& push) {
      heard.push_back(push.substr(0, 20));
    });
    story_.run_ms(50);
  }
  uint64_t lost_by(Endpoint node) { return story_.node(node).node()->statistics().messages_lost; }

  Scenario story_;
  Endpoint leader_ = 0, near_ = 0, far_ = 0;
  std::vector<std::string> heard_near_, heard_far_;
};

TEST_F(ScenarioMessagesTest, TheReplyWaitsForNodesWithSubscribers) {
  subscribe(far_, heard_far_);
  ScenarioClient publisher = story_.client(near_);
  network_of(story_).block(leader_, far_);
  ASSERT_EQ(publisher.ask({"PUBLISH", "c", "m"}, 100), "silence");
  story_.reconnect();
  EXPECT_EQ(publisher.answer(100), "1");
  EXPECT_THAT(heard_far_, testing::ElementsAre("[message c m]"));
  story_.expect_recovery();
}

TEST_F(ScenarioMessagesTest, TheReplyWaitsForAnElectionTimeoutAtMost) {
  subscribe(far_, heard_far_);
  ScenarioClient publisher = story_.client(near_);
  story_.cut_off(far_);
  EXPECT_EQ(publisher.ask({"PUBLISH", "c", "m"}, Parameters().election_timeout_ms + 50), "1");
  story_.expect_recovery();
}

TEST_F(ScenarioMessagesTest, AFullLinkDropsNothing) {
  constexpr size_t kMessages = 40;
  subscribe(far_, heard_far_);
  ScenarioClient publisher = story_.client(leader_);
  network_of(story_).block(leader_, far_);
  std::vector<std::string> published;
  for (size_t i = 0; i < kMessages; ++i) {
    const std::string text = std::to_string(i) + std::string(50'000, 'x');
    publisher.send({"PUBLISH", "c", text});
    published.push_back(("[message c " + text).substr(0, 20));
  }
  story_.run_ms(150);
  story_.reconnect();
  story_.run_ms(500);
  EXPECT_EQ(heard_far_, published);
  EXPECT_EQ(lost_by(leader_), 0u);
  story_.expect_recovery();
}

TEST_F(ScenarioMessagesTest, APublishWhoseLeaderIsLostArrivesOnceAtEachNode) {
  subscribe(near_, heard_near_);
  subscribe(far_, heard_far_);
  ScenarioClient publisher = story_.client(near_);
  network_of(story_).block(leader_, near_);
  ASSERT_EQ(publisher.ask({"PUBLISH", "c", "m"}, 50), "silence");
  ASSERT_EQ(heard_far_.size(), 1u);
  story_.power_cut(leader_);
  EXPECT_EQ(publisher.answer(), "2");
  story_.run_ms(500);
  EXPECT_THAT(heard_near_, testing::ElementsAre("[message c m]"));
  EXPECT_THAT(heard_far_, testing::ElementsAre("[message c m]"));
  story_.expect_recovery();
}

TEST_F(ScenarioMessagesTest, WhatIsLostWithALinkIsSentAgain) {
  subscribe(far_, heard_far_);
  ScenarioClient publisher = story_.client(leader_);
  network_of(story_).block(far_, leader_);
  ASSERT_EQ(publisher.ask({"PUBLISH", "c", "first"}, 20), "silence");
  network_of(story_).block(leader_, far_);
  publisher.send({"PUBLISH", "c", "second"});
  story_.run_ms(20);
  network_of(story_).break_between(leader_, far_);
  story_.reconnect();
  story_.run_ms(1000);
  EXPECT_THAT(heard_far_, testing::ElementsAre("[message c first]", "[message c second]"));
  EXPECT_EQ(lost_by(leader_), 0u);
  story_.expect_recovery();
}

TEST_F(ScenarioMessagesTest, WhatANodeMissesForTooLongIsCounted) {
  subscribe(far_, heard_far_);
  ScenarioClient publisher = story_.client(leader_);
  network_of(story_).block(leader_, far_);
  ASSERT_EQ(publisher.ask({"PUBLISH", "c", "on its way"}, 50), "silence");
  story_.crash(far_);
  story_.reconnect();
  EXPECT_NE(publisher.answer(), "silence");
  EXPECT_EQ(publisher.ask({"PUBLISH", "c", "without a link"}), "0");
  story_.run_ms(server::MessageSender::kKeptUs / 1000);
  EXPECT_EQ(lost_by(leader_), 2u);
  story_.expect_recovery();
}

TEST_F(ScenarioMessagesTest, InAnOutageNoNodeSendsMessages) {
  subscribe(far_, heard_far_);
  story_.crash(leader_);
  story_.node(far_).stick_disk(story_.simulation().world().now_us() + 20 * kSecondUs);  // no vote
  ScenarioClient publisher = story_.client(near_);
  EXPECT_THAT(publisher.ask({"PUBLISH", "c", "m"}), testing::StartsWith("-CLUSTERDOWN"));
  story_.run_ms(50);
  EXPECT_EQ(story_.leader(), 0u);
  EXPECT_THAT(heard_far_, testing::IsEmpty());
  story_.expect_well();
}

TEST_F(ScenarioMessagesTest, AScriptThatHasPublishedIsNotCalledSafeToRepeat) {
  subscribe(leader_, heard_near_);
  ScenarioClient publisher = story_.client(leader_);
  story_.cut_off(leader_);
  EXPECT_THAT(
      publisher.ask({"EVAL", "redis.call('PUBLISH', 'c', 'm') return redis.call('GET', 'k')", "0"}),
      testing::StartsWith("-TIMEOUT"));
  EXPECT_THAT(heard_near_, testing::IsEmpty());  // its read is not confirmed, but may still be
  story_.expect_recovery();
}

TEST_F(ScenarioMessagesTest, ARemovedNodeRefusesThePublishThatItCouldNotForward) {
  ScenarioClient publisher = story_.client(near_);
  network_of(story_).block(near_, leader_);
  ASSERT_EQ(publisher.ask({"PUBLISH", "c", "m"}, 10), "silence");
  ASSERT_EQ(story_.client(leader_).ask({"MEMBER", "REMOVE", std::to_string(near_)}), "OK");
  story_.reconnect();
  EXPECT_THAT(publisher.answer(), testing::StartsWith("-CLUSTERDOWN"));
  story_.expect_recovery();
}

// Of five nodes, so that the leader can be replaced without the one that its message has not
// reached.
class ScenarioNextLeaderTest : public ScenarioMessagesTest {
 protected:
  ScenarioNextLeaderTest() : ScenarioMessagesTest(5) {}

  void expect_one_order_after(const CommandWords& change) {
    subscribe(near_, heard_near_);
    subscribe(far_, heard_far_);
    ScenarioClient first = story_.client(leader_), second = story_.client(near_);
    ScenarioClient admin = story_.client(leader_);
    network_of(story_).block(leader_, far_);
    ASSERT_EQ(first.ask({"PUBLISH", "c", "1"}, 10), "silence");
    admin.send(change);
    story_.run_ms(50);
    second.send({"PUBLISH", "c", "2"});
    story_.run_ms(50);
    story_.reconnect();
    story_.run_ms(100);
    EXPECT_NE(story_.leader(), leader_);
    EXPECT_THAT(heard_near_, testing::ElementsAre("[message c 1]", "[message c 2]"));
    EXPECT_EQ(heard_far_, heard_near_);
    story_.expect_recovery();
  }
};

TEST_F(ScenarioNextLeaderTest, ItsMessagesDoNotOvertakeThoseBeforeAFailover) {
  expect_one_order_after({"FAILOVER", "TO", base::concat("node-", near_), "7000"});
}

TEST_F(ScenarioNextLeaderTest, ItsMessagesDoNotOvertakeThoseOfARemovedLeader) {
  expect_one_order_after({"MEMBER", "REMOVE", std::to_string(leader_)});
}

}  // namespace
}  // namespace kvorum::simulation
