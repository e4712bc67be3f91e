// A subscriber gets every message of another shard, once and in order, or is disconnected once.
// In all stories a publishes, and each node of b has a subscriber.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "resp/request.h"
#include "server/cluster/core/cluster_of.h"
#include "tests/simulation/shards/shard_scenario.h"

namespace kvorum::simulation {
namespace {

// It subscribes again as soon as it is disconnected.
class ReturningSubscriber {
 public:
  ReturningSubscriber(World& world, Endpoint node, const Words& command)
      : world_(world), node_(node) {
    resp::append_request(request_, std::vector<std::string_view>{"HELLO", "3"});
    resp::append_request(request_, std::vector<std::string_view>(command.begin(), command.end()));
    connect();
  }

  Endpoint node() const { return node_; }

  std::vector<std::string> messages;
  int disconnections = 0;  // of confirmed subscriptions

 private:
  void connect() {
    reader_ = {};
    ConnectionEnd end;
    end.connected = [] {};
    end.closed = [this](std::string_view) {
      if (confirmed_) ++disconnections;
      confirmed_ = false;
      world_.queue.after(1000, [this] { connect(); });
    };
    end.received = [this](const std::string& bytes) {
      reader_.feed(bytes);
      for (resp::Reply push; reader_.next(push) == resp::ReplyReader::Result::kReply;) {
        if (push.type != resp::Reply::Type::kPush) continue;
        if (push.elements.front().text.ends_with("subscribe")) confirmed_ = true;
        if (push.elements.front().text.ends_with("message"))
          messages.push_back(push.elements.back().text);
      }
    };
    world_.network.send(world_.network.dial(kFirstClient, node_, std::move(end)), Side::kDialler,
                        request_);
  }

  World& world_;
  const Endpoint node_;
  std::string request_;
  resp::ReplyReader reader_;
  bool confirmed_ = false;
};

class MessageScenario : public ShardScenario {
 public:
  static constexpr int64_t kTimeoutMs = 3000;

  explicit MessageScenario(const std::vector<int>& nodes)
      : ShardScenario(nodes, [](size_t, server::Options& options) {
          options.shard_timeout_ms = kTimeoutMs;
        }) {
    create();
    for (const auto& each : site(kB).nodes()) subscribe(each->id(), "SUBSCRIBE news");
  }

  ReturningSubscriber& subscribe(Endpoint at, std::string_view command) {
    subscribers.emplace_back(federation().world(), at, words_of(command));
    run_ms(100);
    return subscribers.back();
  }
  // One every 2 ms, without waiting for the replies.
  void publish(RegionClient& publisher, int count) {
    for (int i = 0; i < count; ++i) {
      published.push_back(std::to_string(published.size()));
      publisher.send({"PUBLISH", "news", published.back()});
      run_ms(2);
    }
  }
  void publish(int count) {
    RegionClient publisher = client(kA);
    publish(publisher, count);
    for (int i = 0; i < count; ++i) EXPECT_EQ(publisher.answer(), "0");
  }
  void hand_over(size_t index) { at_leader(index).send({"FAILOVER"}); }
  uint64_t term(size_t index) { return cluster_of(*site(index).leader()->node()).term().value(); }

  // `except`: a node that has been down.
  void expect_no_gap(Endpoint except = 0) {
    run_ms(2 * kTimeoutMs);
    for (const ReturningSubscriber& each : subscribers) {
      if (each.node() == except) continue;
      EXPECT_EQ(each.disconnections, 0) << each.node();
      EXPECT_EQ(each.messages, published) << each.node();
    }
  }
  // The new subscriptions work, too.
  void expect_one_gap() {
    run_ms(2 * kTimeoutMs);
    publish(1);
    run_ms(kTimeoutMs);
    for (const ReturningSubscriber& each : subscribers) {
      EXPECT_EQ(each.disconnections, 1) << each.node();
      EXPECT_THAT(each.messages, testing::Contains(published.back())) << each.node();
    }
  }

  std::deque<ReturningSubscriber> subscribers;
  std::vector<std::string> published;
};

TEST(ShardMessageTest, AShortCutLosesNothing) {
  MessageScenario story({1, 3});
  story.cut(kA, kB);
  story.publish(10);
  story.reconnect();
  story.publish(10);
  story.expect_no_gap();
}

TEST(ShardMessageTest, ADelayedMessageIsOnlyForThoseWhoHadSubscribedWhenItWasPublished) {
  for (const bool hands_over : {false, true}) {
    MessageScenario story({3, 3});
    story.cut(kA, kB);
    story.federation().world().network.break_between(story.site(kA).leader()->id(),
                                                     story.site(kB).leader()->id());
    story.run_ms(50);
    story.publish(5);
    story.run_ms(200);
    std::deque<ReturningSubscriber> late;
    for (const auto& each : story.site(kB).nodes())
      late.emplace_back(story.federation().world(), each->id(), Words{"SUBSCRIBE", "news"});
    story.run_ms(100);
    story.publish(2);
    if (hands_over) story.hand_over(kA);
    story.run_ms(400);
    story.reconnect();
    story.expect_no_gap();
    for (const ReturningSubscriber& each : late) {
      EXPECT_EQ(each.disconnections, 0) << each.node();
      EXPECT_THAT(each.messages, testing::ElementsAre("5", "6")) << each.node();
    }
  }
}

TEST(ShardMessageTest, ALongCutWithoutMessagesDisconnectsNobody) {
  MessageScenario story({1, 3});
  story.publish(10);
  story.run_ms(500);
  story.cut(kA, kB);
  story.run_ms(3 * story.kTimeoutMs);
  story.reconnect();
  story.expect_no_gap();
}

TEST(ShardMessageTest, ALongCutDisconnectsOnlyThoseWhoMayHaveMissedSomething) {
  MessageScenario story({1, 3});
  const Endpoint node = story.node(kB).id();
  story.subscribe(node, "PSUBSCRIBE n*");
  ReturningSubscriber of_shard_channel(story.federation().world(), node, {"SSUBSCRIBE", "foo"});
  story.run_ms(100);
  story.cut(kA, kB);
  story.publish(10);
  story.run_ms(2 * story.kTimeoutMs);
  ReturningSubscriber late(story.federation().world(), node, {"SUBSCRIBE", "news"});
  story.run_ms(100);
  story.reconnect();
  story.expect_one_gap();
  EXPECT_EQ(of_shard_channel.disconnections, 0);
  EXPECT_EQ(late.disconnections, 0);
  EXPECT_THAT(late.messages, testing::ElementsAre(story.published.back()));
}

TEST(ShardMessageTest, AGapIsToldAlthoughBothLeadersHaveChangedSince) {
  MessageScenario story({3, 3});
  story.cut(kA, kB);
  story.publish(10);
  story.run_ms(2 * story.kTimeoutMs);
  for (const size_t site : {kA, kB}) story.hand_over(site);
  story.run_ms(1000);
  story.reconnect();
  story.expect_one_gap();
}

TEST(ShardMessageTest, AMessageThatIsTooLongForTheLinkIsAGap) {
  MessageScenario story({1, 3});
  const std::string text(server::shard_link::kMessageQueueBytes + 1, 'x');
  EXPECT_EQ(story.client(kA).ask(Words{"PUBLISH", "news", text}, 60'000), "0");
  story.expect_one_gap();
}

TEST(ShardMessageTest, TheCrashOfTheSendersLeaderIsAGap) {
  for (const int nodes : {1, 3}) {
    MessageScenario story({nodes, 3});
    story.publish(10);
    story.fail_over(kA);
    story.expect_one_gap();
  }
}

TEST(ShardMessageTest, ACrashAfterAHandOverIsAGap) {
  MessageScenario story({3, 3});
  const SimulatedNode* const first = story.site(kA).leader();
  story.hand_over(kA);
  ASSERT_TRUE(story.eventually(
      [&] { return story.site(kA).leader() != nullptr && story.site(kA).leader() != first; }));
  story.fail_over(kA);
  story.expect_one_gap();
}

TEST(ShardMessageTest, ACrashAfterAnAbortedStopIsAGap) {
  MessageScenario story({1, 3});
  RegionClient stopping = story.at_leader(kA), aborting = story.at_leader(kA);
  story.node(kA).stick_disk(story.federation().world().now_us() + 500'000);
  stopping.send({"SHUTDOWN", "NOSAVE"});
  story.run_ms(200);
  EXPECT_EQ(aborting.ask("SHUTDOWN ABORT"), "OK");
  story.cut(kA, kB);
  story.publish(1);
  story.fail_over(kA);
  story.reconnect();
  story.expect_one_gap();
}

TEST(ShardMessageTest, TheReceiversNextLeaderGetsWhatItsNodesHadNotConfirmed) {
  MessageScenario story({1, 3});
  SimulatedNode& old = *story.site(kB).leader();
  for (const auto& each : story.site(kB).nodes()) {
    if (each.get() != &old) story.federation().cut(old.id(), each->id(), Federation::kForEver);
  }
  story.publish(60);
  old.power_cut();
  story.run_ms(1000);
  story.reconnect();
  story.run_ms(2 * story.kTimeoutMs);
  for (const ReturningSubscriber& each : story.subscribers) {
    if (each.node() == old.id()) continue;
    EXPECT_TRUE(each.disconnections == 1 ||
                (each.disconnections == 0 && each.messages == story.published))
        << each.node() << " has " << each.messages.size();
  }
}

TEST(ShardMessageTest, HandOversAtBothEndsAtOnceLeaveNoGap) {
  MessageScenario story({3, 3});
  RegionClient publisher = story.client(kA);
  const uint64_t terms = story.term(kA) + story.term(kB);
  for (int round = 0; round < 4; ++round) {
    story.hand_over(kA);
    story.publish(publisher, round);
    story.hand_over(kB);
    story.publish(publisher, 500);
  }
  story.expect_no_gap();
  EXPECT_EQ(story.term(kA) + story.term(kB), terms + 8);
}

TEST(ShardMessageTest, AHandOverDuringACutLeavesNoGap) {
  MessageScenario story({3, 3});
  RegionClient publisher = story.client(kA);
  const uint64_t term = story.term(kA);
  story.cut(kA, kB);
  story.publish(publisher, 10);
  story.hand_over(kA);
  story.publish(publisher, 200);
  EXPECT_EQ(story.term(kA), term + 1) << "it does not wait for the other shard";
  story.reconnect();
  story.expect_no_gap();
}

TEST(ShardMessageTest, ACleanRestartOfTheSendersLeaderLeavesNoGap) {
  for (const int nodes : {1, 3}) {
    MessageScenario story({nodes, 3});
    story.publish(10);
    SimulatedNode& leader = *story.site(kA).leader();
    leader.kept_down = true;
    leader.stop_cleanly();
    story.run_ms(2 * story.kTimeoutMs);
    ASSERT_EQ(leader.node(), nullptr);
    leader.kept_down = false;
    leader.start();
    story.run_ms(1000);
    story.publish(10);
    story.expect_no_gap();
  }
}

TEST(ShardMessageTest, ACleanStopOfTheReceiversLeaderLeavesNoGapAtItsOtherNodes) {
  MessageScenario story({1, 3});
  RegionClient publisher = story.client(kA);
  story.publish(publisher, 30);
  SimulatedNode& leader = *story.site(kB).leader();
  leader.stop_cleanly();
  story.publish(publisher, 500);
  story.expect_no_gap(/*except=*/leader.id());
}

TEST(ShardMessageTest, MessagesWhileTheShardsAreDetachedAreAGap) {
  MessageScenario story({1, 3});
  for (const size_t site : {kA, kB}) EXPECT_EQ(story.ask(site, "SHARD DETACH"), "OK");
  story.publish(10);
  story.create();
  story.expect_one_gap();
}

}  // namespace
}  // namespace kvorum::simulation
