// PUBSUB and PUBLISH count the subscribers of all nodes that can be reached.
#include "base/long_work.h"
#include "server/cluster/pubsub/subscriber_reports.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

class ClusterSubscribersTest : public ClusterFixture {
 protected:
  static constexpr int64_t kSilenceMs = SubscriberReports::kSilenceUs / 1000;

  // `here_` and `there_` are the followers.
  void start_three() {
    start(3);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    here_ = &follower();
    for (Member* member : alive()) {
      if (member != leader()) there_ = member;
    }
  }
  TestClient& subscribe(Member& member, const std::vector<std::string>& words) {
    TestClient& client = connect(member);
    ask(client, words);
    return client;
  }
  // No time passes, and the turn does not end.
  static std::string at_once(TestClient& client, const std::vector<std::string>& words) {
    client.send(words);
    client.pump();
    return client.take();
  }
  // What the node would answer as the leader.
  static int count(Member& member, const std::string& channel = "c") {
    PubSub& pubsub = member.node->pubsub();
    return static_cast<int>(pubsub.subscribers(Subscription::kChannel, channel) +
                            pubsub.remote().subscribers(Subscription::kChannel, channel));
  }
  PeerLink& link_to_here() { return *cluster_of(*there_->node).ready_link(here_->id); }

  Member* here_ = nullptr;
  Member* there_ = nullptr;
};

TEST_F(ClusterSubscribersTest, EveryNodeGivesTheAnswersOfOneServer) {
  start_three();
  for (Member* member : {here_, there_, there_}) {
    subscribe(*member, {"SUBSCRIBE", "c"});
    subscribe(*member, {"PSUBSCRIBE", "c*"});
  }
  subscribe(*leader(), {"SUBSCRIBE", "b"});
  subscribe(*leader(), {"PSUBSCRIBE", "x*"});
  subscribe(*there_, {"SSUBSCRIBE", "c"});
  for (Member* member : alive()) {
    TestClient& client = connect(*member);
    EXPECT_EQ(ask(client, {"PUBSUB", "NUMSUB", "c"}), "*2\r\n$1\r\nc\r\n:3\r\n");
    EXPECT_EQ(ask(client, {"PUBSUB", "CHANNELS"}), "*2\r\n$1\r\nb\r\n$1\r\nc\r\n");
    EXPECT_EQ(ask(client, {"PUBSUB", "CHANNELS", "b*"}), "*1\r\n$1\r\nb\r\n");
    EXPECT_EQ(ask(client, {"PUBSUB", "CHANNELS", ""}), "*0\r\n");
    EXPECT_EQ(ask(client, {"PUBSUB", "NUMPAT"}), ":2\r\n");
    EXPECT_EQ(ask(client, {"PUBSUB", "SHARDCHANNELS"}), "*1\r\n$1\r\nc\r\n");
    EXPECT_EQ(ask(client, {"PUBSUB", "SHARDNUMSUB", "c"}), "*2\r\n$1\r\nc\r\n:1\r\n");
    EXPECT_EQ(ask(client, {"PUBLISH", "c", "m"}), ":6\r\n");
    EXPECT_EQ(ask(client, {"SPUBLISH", "c", "m"}), ":1\r\n");
    EXPECT_EQ(ask(client, {"EVAL", "return redis.call('publish', 'c', 'm')", "0"}), ":6\r\n");
    ask(client, {"MULTI"});
    ask(client, {"SET", "k", "v"});
    ask(client, {"PUBLISH", "c", "m"});
    ask(client, {"PUBSUB", "NUMPAT"});
    EXPECT_EQ(ask(client, {"EXEC"}), "*3\r\n+OK\r\n:6\r\n:2\r\n");
    EXPECT_THAT(ask(client, {"INFO", "stats"}),
                testing::HasSubstr("pubsub_channels:1\r\npubsub_patterns:1\r\n"));
  }
}

TEST_F(ClusterSubscribersTest, AnEmulatedRedisClusterCountsPerNode) {
  start_three();
  subscribe(*here_, {"SUBSCRIBE", "c"});
  subscribe(*there_, {"SUBSCRIBE", "c", "d"});
  subscribe(*there_, {"PSUBSCRIBE", "*"});
  set(*here_, "emulate-redis-cluster", "yes");
  TestClient& client = connect(*here_);
  EXPECT_EQ(ask(client, {"PUBSUB", "NUMSUB", "c"}), "*2\r\n$1\r\nc\r\n:1\r\n");
  EXPECT_EQ(ask(client, {"PUBSUB", "CHANNELS"}), "*1\r\n$1\r\nc\r\n");
  EXPECT_EQ(ask(client, {"PUBSUB", "NUMPAT"}), ":0\r\n");
  EXPECT_EQ(ask(client, {"PUBLISH", "c", "m"}), ":1\r\n");
}

TEST_F(ClusterSubscribersTest, TheReportArrivesBeforeTheReply) {
  start_three();
  TestClient& client = connect(*there_);
  for (const char* end : {"UNSUBSCRIBE", "RESET"}) {
    for (const bool subscribes : {true, false}) {
      Member& awaited = subscribes ? *here_ : *leader();
      held.push_back({there_->id, awaited.id});
      client.send(subscribes ? std::vector<std::string>{"SUBSCRIBE", "c"}
                             : std::vector<std::string>{end});
      run_ms(20);
      EXPECT_EQ(client.take(), "") << end;
      heal();
      ASSERT_TRUE(wait_for([&] { return !client.take().empty(); }));
      EXPECT_EQ(count(awaited), subscribes ? 1 : 0) << end;
    }
  }
}

TEST_F(ClusterSubscribersTest, SubscribersGoWithTheirConnectionOrTheirNode) {
  start_three();
  subscribe(*there_, {"SUBSCRIBE", "c"});
  there_->node->disconnect(subscribe(*there_, {"SUBSCRIBE", "c"}).session());
  there_->clients.pop_back();
  run_ms(5);
  EXPECT_EQ(count(*here_), 1);
  kill(*there_);
  EXPECT_EQ(count(*here_), 0);
  subscribe(*here_, {"PSUBSCRIBE", "*"});
  open(*there_);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_EQ(count(*here_), 0);
  EXPECT_EQ(ask(connect(*there_), {"PUBLISH", "c", "m"}), ":1\r\n");
}

TEST_F(ClusterSubscribersTest, ARemovedNodeIsNotCounted) {
  start_three();
  subscribe(*there_, {"SUBSCRIBE", "c"});
  ASSERT_EQ(ask(connect(*here_), {"MEMBER", "REMOVE", std::to_string(there_->id.value())}),
            "+OK\r\n");
  run_ms(1500);
  EXPECT_EQ(count(*here_), 0);
  EXPECT_EQ(count(*leader()), 0);
}

TEST_F(ClusterSubscribersTest, ASilentNodeIsNotCountedUntilItIsHeardAgain) {
  start_three();
  subscribe(*there_, {"SUBSCRIBE", "c"});
  run_ms(kSilenceMs + 100);
  EXPECT_EQ(count(*here_), 1);
  held.push_back({there_->id, here_->id});
  run_ms(kSilenceMs + 100);
  EXPECT_EQ(count(*here_), 0);
  EXPECT_THAT(here_->node->pubsub().remote().names(Subscription::kChannel), testing::IsEmpty());
  heal();
  run_ms(5);
  EXPECT_EQ(count(*here_), 1);
}

TEST_F(ClusterSubscribersTest, APauseOfThisNodeIsNotSilenceOfTheOthers) {
  start_three();
  subscribe(*there_, {"SUBSCRIBE", "c"});
  run_ms(20);
  here_->host.monotonic_now_us += 2 * SubscriberReports::kSilenceUs;
  here_->node->tick();
  EXPECT_EQ(count(*here_), 1);
}

TEST_F(ClusterSubscribersTest, ANodeThatMessagesCannotReachIsNotCounted) {
  start_three();
  subscribe(*there_, {"SUBSCRIBE", "c"});
  cut(here_->id, there_->id);
  EXPECT_EQ(count(*here_), 0);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_EQ(count(*here_), 1);
}

TEST_F(ClusterSubscribersTest, ANewConnectionReplacesTheCountsOfTheOldOne) {
  start_three();
  TestClient& client = subscribe(*there_, {"SUBSCRIBE", "c", "d"});
  // Only the dialling node notices that the connection has ended.
  Session& old = *connections.extract({there_->id, here_->id}).mapped().session;
  there_->host.channels().closed(here_->id.value(), "reset");
  at_once(client, {"UNSUBSCRIBE", "d"});
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_EQ(count(*here_), 1);
  EXPECT_EQ(count(*here_, "d"), 0);
  here_->node->disconnect(old);
  EXPECT_EQ(count(*here_), 1);
}

TEST_F(ClusterSubscribersTest, ManyChannelsLeaveRoomForMessages) {
  start_three();
  TestClient& listener = subscribe(*here_, {"PSUBSCRIBE", "*"});
  std::vector<std::string> words = {"SUBSCRIBE"};
  for (int i = 0; i < 2000; ++i) words.push_back(base::concat("short", i));
  for (int i = 0; i < 200; ++i) words.push_back(base::concat(i, std::string(10'000, 'x')));
  held.push_back({there_->id, here_->id});
  subscribe(*there_, words);
  ask(connect(*there_), {"PUBLISH", "c", "hello"});
  heal();
  run_ms(5);
  EXPECT_THAT(listener.take(), testing::HasSubstr("hello"));
  EXPECT_EQ(here_->node->pubsub().remote().names(Subscription::kChannel).size(), 2200u);
}

TEST_F(ClusterSubscribersTest, AFullLinkIsToldOnlyTheOutcomeOfChanges) {
  start_three();
  TestClient& client = subscribe(*there_, {"SUBSCRIBE", "old"});
  held.push_back({there_->id, here_->id});
  link_to_here().send_bulk(peer::Answer{0, std::string(2 * PeerLink::kFullBytes, 'x')});
  const size_t queued = link_to_here().queued_bytes();
  ask(client, {"SUBSCRIBE", "c", "short-lived"});
  ask(client, {"UNSUBSCRIBE", "old", "short-lived"});
  run_ms(2 * SubscriberReports::kIntervalUs / 1000);
  EXPECT_EQ(link_to_here().queued_bytes(), queued);
  heal();
  do {
    EXPECT_EQ(there_->host.unsent[here_->id].find("short-lived"), std::string::npos);
  } while (deliver(*there_));
  EXPECT_EQ(count(*here_), 1);
  EXPECT_EQ(count(*here_, "old"), 0);
}

TEST_F(ClusterSubscribersTest, AVeryLongNameIsCountedOnlyAtItsOwnNode) {
  start_three();
  const std::string longest(peer::Subscribers::kMaxNameBytes, 'x'), longer = longest + "x";
  subscribe(*there_, {"SUBSCRIBE", "", longest, longer});
  EXPECT_EQ(count(*here_, ""), 1);
  EXPECT_EQ(count(*here_, longest), 1);
  EXPECT_EQ(count(*here_, longer), 0);
  EXPECT_EQ(count(*there_, longer), 1);
}

TEST_F(ClusterSubscribersTest, HeartbeatsGoOnWhilePatternsAreMatched) {
  start_three();
  std::vector<std::string> words = {"PSUBSCRIBE"};
  for (int i = 0; i < 2048; ++i) words.push_back(base::concat(i, "*"));
  // First another node's patterns, then the leader's own too.
  int nodes = 0;
  for (Member* member : {there_, leader()}) {
    subscribe(*member, words);
    run_ms(20);
    int beats = 0;
    const base::KeepAlive alive([&] { ++beats; });
    TestClient& publisher = connect(*leader());
    at_once(publisher, {"PUBLISH", "7", "m"});
    EXPECT_GE(beats, 2 * ++nodes);
    run_ms(20);
    EXPECT_EQ(publisher.take(), base::concat(":", nodes, "\r\n"));
  }
}

}  // namespace
}  // namespace kvorum::server
