// Rights that are granted and withdrawn while nodes lag, are cut off or fail.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/engine/access/access.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using testing::AnyOf;
using testing::StartsWith;

class ScenarioUsersTest : public testing::Test {
 protected:
  void SetUp() override {
    story.elect();
    leader = story.leader();
    follower = story.follower();
    change({"ACL", "SETUSER", "bob", "on", ">old", "~k", "&c", "+@all"});
    story.run_ms(200);
  }
  void change(std::initializer_list<std::string_view> words) {
    EXPECT_THAT(story.client(story.leader()).ask(words), AnyOf("OK", "1"));
  }
  ScenarioClient bob_at(Endpoint node) {
    ScenarioClient client = story.client(node);
    EXPECT_EQ(client.ask({"AUTH", "bob", "old"}), "OK");
    EXPECT_EQ(client.ask({"CLIENT", "CONSISTENCY", "prefix"}), "OK");
    return client;
  }
  ScenarioClient listening_bob() {
    ScenarioClient bob = bob_at(follower);
    bob.ask({"HELLO", "3"});
    EXPECT_EQ(bob.ask({"SUBSCRIBE", "c"}), "[subscribe c 1]");
    return bob;
  }
  // As when a message comes that is newer than the follower's log.
  void drop_subscribers() {
    story.node(follower).post([this] { story.node(follower).node()->access().drop_subscribers(); });
  }
  static auto cannot_tell() { return AnyOf(StartsWith("-CLUSTERDOWN"), StartsWith("-TRYAGAIN")); }

  Scenario story{3};
  Endpoint leader = 0, follower = 0;
};

TEST_F(ScenarioUsersTest, LeaderChecksWhatAFollowerHasLetThrough) {
  ScenarioClient bob = bob_at(follower), admin = story.client(leader);
  admin.send({"ACL", "SETUSER", "bob", "resetkeys"});
  const auto before = log_of(story, leader).last();
  ASSERT_TRUE(step_until(
      story, [&] { return log_of(story, leader).last() != before; }, kSecondUs));
  EXPECT_THAT(bob.ask({"SET", "k", "v"}), StartsWith("-NOPERM"));
  story.expect_recovery();
}

// The follower has not got the change yet, and was current less than two heartbeats ago.
TEST_F(ScenarioUsersTest, WithdrawnPasswordFailsAtOnceAtAFollower) {
  ScenarioClient by_auth = story.client(follower), by_hello = story.client(follower);
  network_of(story).block(leader, follower);
  ScenarioClient admin = story.client(leader);
  admin.send({"ACL", "SETUSER", "bob", "resetpass", ">new"});
  story.run_ms(10);
  ASSERT_EQ(admin.answer(0), "OK");
  by_auth.send({"AUTH", "bob", "old"});
  by_hello.send({"HELLO", "2", "AUTH", "bob", "old"});
  story.run_ms(5);
  story.reconnect();
  EXPECT_THAT(by_auth.answer(), StartsWith("-WRONGPASS"));
  EXPECT_THAT(by_hello.answer(), StartsWith("-WRONGPASS"));
  story.expect_recovery();
}

TEST_F(ScenarioUsersTest, NoPasswordTravelsBetweenNodes) {
  std::string traffic;
  network_of(story).watch([&](Endpoint from, Endpoint to, std::string_view bytes) {
    if (from < kFirstClient && to < kFirstClient) traffic += bytes;
  });
  ScenarioClient admin = story.client(follower);
  EXPECT_EQ(admin.ask({"ACL", "SETUSER", "bob", ">first secret", ">second secret"}), "OK");
  admin.ask({"MULTI"});
  admin.ask({"ACL", "SETUSER", "bob", "<first secret"});
  EXPECT_EQ(admin.ask({"EXEC"}), "[OK]");
  network_of(story).watch(nullptr);
  EXPECT_NE(traffic.find("SETUSER"), std::string::npos);
  EXPECT_EQ(traffic.find("secret"), std::string::npos);
  EXPECT_THAT(admin.ask({"AUTH", "bob", "first secret"}), StartsWith("-WRONGPASS"));
  EXPECT_EQ(admin.ask({"AUTH", "bob", "second secret"}), "OK");
  story.expect_recovery();
}

TEST_F(ScenarioUsersTest, ClientsOfANewUserAreKilledThroughAnyNode) {
  const Endpoint other = other_than(leader, follower);
  ScenarioClient eve = story.client(other), admin = story.client(follower);
  network_of(story).block(leader, follower);
  change({"ACL", "SETUSER", "eve", "on", ">p", "+@all"});
  ASSERT_EQ(eve.ask({"AUTH", "eve", "p"}), "OK");
  admin.send({"CLIENT", "KILL", "USER", "eve"});
  story.run_ms(5);
  story.reconnect();
  EXPECT_EQ(admin.answer(), "1");
  EXPECT_EQ(eve.answer(), "closed");
  story.expect_recovery();
}

TEST_F(ScenarioUsersTest, NodeThatLacksTheUserKillsNobody) {
  ScenarioClient eve = story.client(leader), admin = story.client(leader);
  network_of(story).block(leader, follower);
  admin.send({"ACL", "SETUSER", "eve", "on", ">p", "+@all"});
  story.run_ms(10);
  ASSERT_EQ(admin.answer(0), "OK");
  ASSERT_EQ(eve.ask({"AUTH", "eve", "p"}), "OK");
  ScenarioClient killer = story.client(other_than(leader, follower));
  killer.send({"CLIENT", "KILL", "USER", "eve"});
  story.run_ms(20);
  story.reconnect();
  EXPECT_EQ(killer.answer(), "1");
  story.expect_recovery();
}

TEST_F(ScenarioUsersTest, AKillReachesANodeThatWasCutOff) {
  ScenarioClient near = bob_at(leader), far = bob_at(follower), other = story.client(follower);
  story.cut_off(follower);
  network_of(story).break_between(leader, follower);
  story.run_ms(100);
  ASSERT_EQ(story.client(leader).ask({"CLIENT", "KILL", "USER", "bob"}), "1");
  EXPECT_EQ(near.answer(), "closed");
  story.run_ms(3000);
  ScenarioClient later = bob_at(follower);
  story.reconnect();
  EXPECT_EQ(far.answer(), "closed");
  story.run_ms(5000);
  EXPECT_EQ(later.ask({"PING"}), "PONG");
  EXPECT_EQ(other.ask({"PING"}), "PONG");
  story.expect_recovery();
}

TEST_F(ScenarioUsersTest, AKillThatCannotBeKeptForANodeHasAnUnknownOutcome) {
  ScenarioClient bob = bob_at(leader), admin = story.client(leader);
  story.crash(follower);
  story.run_ms(100);
  std::vector<std::string> words = {"CLIENT", "KILL"};
  while (words.size() < server::peer::Request::kMaxWords)
    words.insert(words.end(), {"USER", "bob"});
  admin.send(words);
  EXPECT_THAT(admin.answer(), StartsWith("-TIMEOUT"));
  EXPECT_EQ(bob.answer(), "closed");
  story.expect_recovery();
}

TEST_F(ScenarioUsersTest, CutOffNodeDoesNotGoByItsUsers) {
  ScenarioClient bob = bob_at(follower);
  story.cut_off(follower);
  change({"ACL", "SETUSER", "bob", "resetkeys"});
  story.run_ms(105);
  EXPECT_THAT(bob.ask({"GET", "k"}), cannot_tell());
  story.expect_recovery();
}

TEST(ScenarioLaggingUsersTest, ALongerHeartbeatBringsNoRightBack) {
  Scenario story(3, [](Parameters& parameters) { parameters.max_uncommitted_bytes = 2 << 10; });
  story.elect();
  ScenarioClient admin = story.client(story.leader()), bob = story.client(story.follower());
  EXPECT_EQ(admin.ask({"ACL", "SETUSER", "bob", "on", ">old", "~k", "+@all"}), "OK");
  story.run_ms(200);
  EXPECT_EQ(bob.ask({"AUTH", "bob", "old"}), "OK");
  EXPECT_EQ(bob.ask({"CLIENT", "CONSISTENCY", "prefix"}), "OK");
  // The follower's window fills, so it gets no more records. It is still told of the new timing.
  story.node(story.follower()).stick_disk(story.simulation().world().now_us() + 2 * kSecondUs);
  EXPECT_EQ(admin.ask({"SET", "long", std::string(4000, 'x')}), "OK");
  EXPECT_EQ(admin.ask({"ACL", "SETUSER", "bob", "resetkeys"}), "OK");
  story.run_ms(200);
  EXPECT_EQ(admin.ask({"CONFIG", "SET", "election-timeout-ms", "3300", "heartbeat-ms", "1000"}),
            "OK");
  story.run_ms(100);
  EXPECT_THAT(bob.ask({"GET", "k"}), AnyOf(StartsWith("-NOPERM"), StartsWith("-TRYAGAIN")));
  story.expect_well();
}

TEST_F(ScenarioUsersTest, CutOffNodeDeniesNoGrant) {
  ScenarioClient bob = bob_at(follower);
  story.cut_off(follower);
  change({"ACL", "SETUSER", "bob", "~more", ">new"});
  EXPECT_THAT(bob.ask({"GET", "more"}), cannot_tell());
  EXPECT_THAT(story.client(follower).ask({"AUTH", "bob", "new"}), cannot_tell());
  story.expect_recovery();
}

// The leader's clock has stood still, so it believes that its followers have just answered it.
TEST(ScenarioSuspendedUsersTest, ADeposedLeaderDeniesNoGrant) {
  Scenario story(3, [](Parameters& parameters) { parameters.lease_based_reads = false; });
  story.elect();
  const Endpoint leader = story.leader();
  ScenarioClient admin = story.client(story.follower()), bob = story.client(leader);
  EXPECT_EQ(admin.ask({"ACL", "SETUSER", "bob", "on", ">old", "~k", "+@all"}), "OK");
  story.run_ms(200);
  EXPECT_EQ(bob.ask({"AUTH", "bob", "old"}), "OK");
  story.node(leader).suspend(5 * kSecondUs);
  story.cut_off(leader);
  story.run_ms(2000);
  EXPECT_EQ(admin.ask({"ACL", "SETUSER", "bob", "~more"}), "OK");
  ASSERT_TRUE(step_until(
      story, [&] { return !story.node(leader).paused(); }, 5 * kSecondUs));
  EXPECT_TRUE(story.node(leader).leads()) << "it cannot know better yet";
  EXPECT_THAT(bob.ask({"GET", "more"}), AnyOf(StartsWith("-CLUSTERDOWN"), StartsWith("-TRYAGAIN")));
  story.expect_recovery();
}

TEST_F(ScenarioUsersTest, LoginAtACutOffNodeIsCheckedAgain) {
  story.cut_off(follower);
  change({"ACL", "SETUSER", "bob", "resetpass", ">new"});
  story.run_ms(200);
  ScenarioClient bob = bob_at(follower);
  story.reconnect();
  story.run_ms(3000);
  EXPECT_EQ(bob.ask({"GET", "k"}), "closed");
  story.expect_recovery();
}

// The follower applies both changes at once, and never sees the user missing.
TEST_F(ScenarioUsersTest, UserOfTheSameNameDoesNotInheritSessions) {
  ScenarioClient bob = bob_at(follower), admin = story.client(leader);
  admin.ask({"MULTI"});
  admin.ask({"ACL", "DELUSER", "bob"});
  admin.ask({"ACL", "SETUSER", "bob", "on", ">new", "~*", "+@all"});
  EXPECT_EQ(admin.ask({"EXEC"}), "[1 OK]");
  story.run_ms(105);
  EXPECT_EQ(bob.ask({"GET", "k"}), "closed");
  story.expect_recovery();
}

TEST_F(ScenarioUsersTest, NodeThatCatchesUpPassesNoLaterMessageOn) {
  ScenarioClient bob = listening_bob();
  story.cut_off(follower);
  change({"ACL", "SETUSER", "bob", "resetchannels"});
  story.run_ms(105);
  change({"EVAL", "redis.call('set', 'k', 1) redis.call('publish', 'c', 'secret') return 1", "0"});
  story.reconnect();
  EXPECT_EQ(bob.answer(), "closed");
  story.expect_recovery();
}

TEST_F(ScenarioUsersTest, NodeThatCatchesUpTellsOfNoLaterEvent) {
  EXPECT_EQ(story.client(follower).ask({"CONFIG", "SET", "notify-keyspace-events", "EA"}), "OK");
  change({"ACL", "SETUSER", "bob", "&__keyevent@0__:set"});
  ScenarioClient bob = listening_bob();
  EXPECT_THAT(bob.ask({"SUBSCRIBE", "__keyevent@0__:set"}), StartsWith("[subscribe"));
  story.node(follower).stick_disk(story.simulation().world().now_us() + kSecondUs);
  change({"SADD", "k", "m"});  // the next two then reach the disk together
  change({"ACL", "SETUSER", "bob", "resetchannels"});
  story.run_ms(105);
  change({"SET", "secret", "v"});
  EXPECT_EQ(bob.answer(), "closed");
  story.expect_recovery();
}

TEST_F(ScenarioUsersTest, NodeWithAStuckDiskPassesNoLaterMessageOn) {
  ScenarioClient bob = listening_bob();
  story.node(follower).stick_disk(story.simulation().world().now_us() + 3 * kSecondUs);
  change({"ACL", "SETUSER", "bob", "resetchannels"});
  story.run_ms(105);
  story.client(leader).ask({"PUBLISH", "c", "secret"});
  EXPECT_EQ(bob.answer(), "closed");
  story.expect_recovery();
}

// The pause makes one turn of the loop handle both.
TEST_F(ScenarioUsersTest, DroppedSubscriberIsNotToldToLogIn) {
  ScenarioClient bob = listening_bob();
  story.cut_off(follower);
  story.run_ms(105);
  story.node(follower).pause(5000);
  drop_subscribers();
  EXPECT_EQ(bob.ask({"SUBSCRIBE", "c"}), "closed");
  story.expect_recovery();
}

TEST_F(ScenarioUsersTest, SubscriberThatLostItsChannelIsNotToldThatItsPasswordIsWrong) {
  ScenarioClient bob = bob_at(leader), admin = story.client(leader);
  bob.ask({"HELLO", "3"});
  EXPECT_EQ(bob.ask({"SUBSCRIBE", "c"}), "[subscribe c 1]");
  story.node(leader).pause(10'000);
  admin.send({"ACL", "SETUSER", "bob", "resetchannels"});
  story.run_ms(2);
  EXPECT_EQ(bob.ask({"AUTH", "bob", "old"}), "closed");
  story.expect_recovery();
}

// A session outlives its password, also for the write that waits for a leader.
TEST_F(ScenarioUsersTest, WaitingWriteOfADroppedSubscriberKeepsItsLogin) {
  ScenarioClient bob = listening_bob();
  change({"ACL", "SETUSER", "bob", "resetpass", ">new"});
  story.run_ms(20);
  story.crash(leader);
  story.run_ms(5);
  EXPECT_EQ(bob.ask({"SET", "k", "v"}, 150), "silence");
  drop_subscribers();
  EXPECT_EQ(bob.answer(), "OK");
  EXPECT_EQ(bob.answer(), "closed");
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
