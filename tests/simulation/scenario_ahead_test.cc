// Replies that travel with their record, and followers that count the commit themselves
// (docs/internals/replication.md, Answering ahead).
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "server/engine/persistence/cluster_storage.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

class ScenarioAheadTest : public testing::Test {
 protected:
  static constexpr int64_t kOneWayUs = 5000;

  explicit ScenarioAheadTest(int nodes = 3) : story(nodes) {}

  void SetUp() override {
    network_of(story).set_distance([this](Endpoint from, Endpoint to) {
      return from < kFirstClient && to < kFirstClient ? one_way_us : 0;
    });
    story.elect();
    story.run_ms(500);
    find_roles();
  }
  void find_roles() {
    leader = story.leader();
    own = story.follower(0);
    other = story.follower(1);
  }
  int64_t now_us() { return story.simulation().world().now_us(); }
  void stick_disk(Endpoint id, int64_t ms) { story.node(id).stick_disk(now_us() + ms * 1000); }

  int64_t wait_us(ScenarioClient client, const std::vector<std::string>& words) {
    const int64_t begin_us = now_us();
    bool answered = false;
    client.listen([&](const std::string&) { answered = true; });
    client.send(words);
    EXPECT_TRUE(step_until(
        story, [&] { return answered; }, kSecondUs));
    client.listen(nullptr);
    return now_us() - begin_us;
  }
  // Returns when the leader has executed the write, with the lsn of its record.
  storage::Lsn forward(ScenarioClient client, const std::vector<std::string>& words) {
    const storage::Lsn before = log_of(story, leader).last().lsn;
    client.send(words);
    story.simulation().run_for(kOneWayUs * 3 / 2);
    EXPECT_GT(log_of(story, leader).last().lsn, before);
    return log_of(story, leader).last().lsn;
  }
  // The write is answered, but for `ms` the other nodes cannot know that it is committed.
  void write_behind_the_leaders_back(int64_t ms) {
    ScenarioClient writer = story.client(own);
    EXPECT_EQ(writer.ask({"SET", "k", "old"}), "OK");
    story.run_ms(100);
    stick_disk(other, ms);
    const storage::Lsn write = forward(writer, {"SET", "k", "new"});
    for (const Endpoint id : {leader, other}) network_of(story).block(own, id);
    EXPECT_EQ(writer.answer(10), "OK");
    EXPECT_LT(log_of(story, leader).commit().lsn, write);
  }

  int64_t one_way_us = kOneWayUs;
  Scenario story;
  Endpoint leader = 0, own = 0, other = 0;  // `own`: the writer's node
};

TEST_F(ScenarioAheadTest, AWriteAtAFollowerTakesOneRoundTrip) {
  EXPECT_LT(wait_us(story.client(own), {"SET", "k", "v"}), 3 * kOneWayUs);
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, AnyTwoDisksWillDo) {
  for (const Endpoint stuck : {leader, own}) {
    stick_disk(stuck, 30);
    EXPECT_LT(wait_us(story.client(own), {"SET", "k", "v"}), 4 * kOneWayUs) << stuck;
    story.run_ms(100);
  }
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, OneDiskWillNot) {
  ScenarioClient writer = story.client(own);
  for (const Endpoint quick : {leader, own, other}) {
    for (Endpoint id = 1; id <= 3; ++id) stick_disk(id, id == quick ? 0 : 200);
    const storage::Lsn write = forward(writer, {"SET", "k", "v"});
    EXPECT_GE(replica_of(story, leader).countable(), write);
    EXPECT_EQ(writer.answer(100), "silence") << quick;
    EXPECT_EQ(writer.answer(), "OK");
    story.run_ms(100);
  }
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, AHigherQuorumIsAwaitedAtTheLeader) {
  ScenarioClient writer = story.client(own);
  EXPECT_EQ(writer.ask({"CLIENT", "QUORUM", "all"}), "OK");
  stick_disk(other, 200);
  EXPECT_EQ(writer.ask({"SET", "k", "v"}, 100), "silence");
  EXPECT_EQ(writer.answer(), "OK");
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, ReadsAtTheOtherNodesSeeTheWrite) {
  ScenarioClient at_other = story.client(other), at_leader = story.client(leader);
  write_behind_the_leaders_back(200);
  at_leader.send({"GET", "k"});
  EXPECT_EQ(at_other.ask({"GET", "k"}), "new");
  EXPECT_EQ(at_leader.answer(), "new");
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, AReadSeesTheWriteOfANodeThatIsGone) {
  ScenarioClient reader = story.client(other);
  write_behind_the_leaders_back(200);
  story.crash(own);
  EXPECT_EQ(reader.ask({"GET", "k"}), "new");
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, AReadSeesTheWriteOfANodeThatHasRestarted) {
  ScenarioClient reader = story.client(other);
  write_behind_the_leaders_back(1500);
  const storage::Lsn write = log_of(story, leader).last().lsn;
  story.power_cut(own);
  network_of(story).break_between(own, other);
  story.run_ms(20);
  network_of(story).partition_anew([&] { network_of(story).block(own, leader); });
  story.start(own);
  const auto linked = [&](Endpoint from, Endpoint to) {
    return story.node(from).loaded() &&
           cluster_of(*story.node(from).node()).ready_link(storage::NodeId(to)) != nullptr;
  };
  ASSERT_TRUE(step_until(
      story, [&] { return linked(own, other) && linked(other, own); }, kSecondUs));
  ASSERT_LT(log_of(story, other).commit().lsn, write);
  EXPECT_EQ(reader.ask({"GET", "k"}), "new");
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, AReadDoesNotWaitForAWriteThatNobodyHasCounted) {
  ScenarioClient writer = story.client(own), reader = story.client(other);
  EXPECT_EQ(writer.ask({"SET", "k", "old"}), "OK");
  story.run_ms(100);
  for (const Endpoint id : {own, other}) stick_disk(id, 200);
  forward(writer, {"SET", "k", "new"});
  EXPECT_EQ(reader.ask({"GET", "k"}, 20), "old");
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, TheReplyOfALostRecordIsDropped) {
  ScenarioClient writer = story.client(own);
  stick_disk(leader, 100);
  network_of(story).block(leader, other);
  const storage::Lsn write = forward(writer, {"INCR", "n"});
  story.run_ms(10);
  ASSERT_GE(replica_of(story, own).countable(), write);
  story.power_cut(leader);
  network_of(story).partition_anew([&] {
    cut_off(story, own, leader);
    cut_off(story, own, other);
  });
  story.start(leader);
  story.wait_for_leader();
  EXPECT_EQ(story.client(story.leader()).ask({"INCR", "n"}), "1");
  story.reconnect();
  EXPECT_THAT(writer.answer(), testing::AnyOf("2", testing::StartsWith("-TIMEOUT")));
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, AReplyThatHasComeAheadTimesOut) {
  ScenarioClient writer = story.client(own);
  for (const Endpoint id : {own, other}) stick_disk(id, 4000);
  EXPECT_THAT(writer.ask({"SET", "k", "v"}, 3000), testing::StartsWith("-TIMEOUT"));
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, LaterCommandsOutliveThatTimeout) {
  ScenarioClient writer = story.client(own);
  for (const Endpoint id : {own, other}) stick_disk(id, 2500);
  EXPECT_EQ(writer.ask({"SET", "k", "first"}, 1500), "silence");
  writer.send({"SET", "k", "second"});
  writer.send({"GET", "k"});
  EXPECT_THAT(writer.answer(), testing::StartsWith("-TIMEOUT"));
  EXPECT_EQ(writer.answer(), "OK");
  EXPECT_EQ(writer.answer(), "second");
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, ACopyAtTheLeaderWaitsForTheWrite) {
  write_behind_the_leaders_back(200);
  const int64_t answered_us = story.node(leader).node()->clock().monotonic_us();
  const auto may_copy = [&] {
    return story.node(leader).node()->cluster_interface().storage().has_writes_until(answered_us);
  };
  story.run_ms(100);
  EXPECT_FALSE(may_copy());
  story.run_ms(200);
  EXPECT_TRUE(may_copy());
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, AChangeOfUsersIsNotCountable) {
  ScenarioClient admin = story.client(own);
  for (const Endpoint id : {own, other}) stick_disk(id, 200);
  EXPECT_EQ(admin.ask({"ACL", "SETUSER", "someone", "on", ">new"}, 50), "silence");
  ASSERT_TRUE(log_of(story, leader).settings_may_be_uncommitted());
  forward(story.client(own), {"SET", "k", "v"});
  EXPECT_EQ(replica_of(story, leader).countable(), storage::Lsn{0});
  EXPECT_EQ(admin.answer(), "OK");
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, ARecordOfAnEarlierTermIsNotCounted) {
  for (const Endpoint id : {own, other}) network_of(story).block(id, leader);
  EXPECT_EQ(story.client(leader).ask({"SET", "k", "earlier"}, 20), "silence");
  const storage::Lsn earlier = log_of(story, leader).last().lsn;
  story.crash(leader);
  story.reconnect();
  story.start(leader);
  ASSERT_TRUE(step_until(
      story, [&] { return story.leader() != 0; }, 5 * kSecondUs));
  find_roles();
  for (const Endpoint id : {own, other}) stick_disk(id, 500);
  story.run_ms(100);
  const storage::Lsn write = forward(story.client(own), {"SET", "k", "later"});
  story.run_ms(50);
  ASSERT_GE(replica_of(story, own).countable(), write);
  EXPECT_LT(log_of(story, own).commit().lsn, earlier);
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, NothingIsCountableWhileAMembershipIsUncommitted) {
  ScenarioClient writer = story.client(own);
  for (const Endpoint id : {own, other}) stick_disk(id, 200);
  EXPECT_EQ(story.client(leader).ask({"CONFIG", "SET", "heartbeat-ms", "40"}, 20), "silence");
  ASSERT_FALSE(replica_of(story, leader).membership_committed());
  forward(writer, {"SET", "k", "v"});
  EXPECT_EQ(replica_of(story, leader).countable(), storage::Lsn{0});
  EXPECT_EQ(writer.answer(), "OK");
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, NothingIsCountedWhileAMembershipIsUncommitted) {
  ScenarioClient writer = story.client(own), admin = story.client(leader);
  stick_disk(own, 50);
  stick_disk(other, 200);
  forward(writer, {"SET", "k", "v"});
  network_of(story).block(own, leader);
  admin.send({"CONFIG", "SET", "heartbeat-ms", "40"});
  EXPECT_EQ(writer.answer(100), "silence");
  EXPECT_EQ(writer.answer(), "OK");
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, NothingIsCountableWhileAMessageWaitsForItsRecord) {
  ScenarioClient subscriber = subscriber_at(story, own, "news");
  ScenarioClient publisher = story.client(leader), writer = story.client(own);
  for (const Endpoint id : {own, other}) stick_disk(id, 200);
  publisher.send({"SET", "other", "v"});
  EXPECT_EQ(publisher.ask({"PUBLISH", "news", "first"}, 20), "silence");
  forward(writer, {"SET", "k", "v"});
  EXPECT_EQ(replica_of(story, leader).countable(), storage::Lsn{0});
  EXPECT_EQ(subscriber.answer(), "[message news first]");
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, NoMessageAtTheLeaderOvertakesTheBroadcastOfAnAnsweredWrite) {
  ScenarioClient cache = story.client(leader), writer = story.client(own);
  cache.ask({"HELLO", "3"});
  ASSERT_EQ(cache.ask({"CLIENT", "TRACKING", "ON", "BCAST"}), "OK");
  cache.ask({"SUBSCRIBE", "news"});
  forward(writer, {"SET", "k", "v"});
  EXPECT_EQ(replica_of(story, leader).countable(), storage::Lsn{0});
  EXPECT_EQ(writer.answer(), "OK");
  story.client(leader).send({"PUBLISH", "news", "k has changed"});
  EXPECT_EQ(cache.answer(), "[invalidate [k]]");
  story.expect_recovery();
}

TEST_F(ScenarioAheadTest, NothingIsCountableWhileAVoterIsAway) {
  story.crash(other);
  story.run_ms(1000);
  EXPECT_EQ(story.client(own).ask({"SET", "k", "v"}), "OK");
  EXPECT_EQ(replica_of(story, leader).countable(), storage::Lsn{0});
  story.expect_recovery();
}

class ScenarioAheadNearTest : public ScenarioAheadTest {
 protected:
  ScenarioAheadNearTest() { one_way_us = -150; }
};

TEST_F(ScenarioAheadNearTest, NothingIsCountable) {
  EXPECT_EQ(story.client(own).ask({"SET", "k", "v"}), "OK");
  EXPECT_EQ(replica_of(story, leader).countable(), storage::Lsn{0});
}

class ScenarioAheadOfFiveTest : public ScenarioAheadTest {
 protected:
  ScenarioAheadOfFiveTest() : ScenarioAheadTest(5) {}
};

TEST_F(ScenarioAheadOfFiveTest, NothingIsCountable) {
  EXPECT_EQ(story.client(own).ask({"SET", "k", "v"}), "OK");
  EXPECT_EQ(replica_of(story, leader).countable(), storage::Lsn{0});
}

}  // namespace
}  // namespace kvorum::simulation
