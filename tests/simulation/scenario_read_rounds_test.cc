// How many round trips a linearizable read takes without a lease, and what may confirm it:
// docs/internals/replication.md, Lease and reads.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "server/cluster/wire/peer_words.h"
#include "server/engine/log/disk_writer.h"
#include "tests/simulation/scenario_damage.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

class ScenarioReadRoundsTest : public testing::Test {
 protected:
  static constexpr int64_t kRoundUs = 20'000;

  void begin(int nodes, uint32_t build = storage::newest_version()) {
    story_.emplace(nodes, [build](Parameters& parameters) {
      parameters.spares = 1;
      parameters.jitter_us = 1;
      parameters.election_timeout_ms = 3000;
      parameters.heartbeat_ms = 500;
      parameters.first_build = build;
    });
    network_of(*story_).set_distance([](Endpoint from, Endpoint to) {
      return from < kFirstClient && to < kFirstClient ? kRoundUs / 2 : 0;
    });
    story_->elect();
    leader_ = story_->leader();
    follower_ = story_->follower();
    spare_ = static_cast<Endpoint>(nodes + 1);
    ASSERT_EQ(story_->client(leader_).ask({"SET", "k", "the-value"}), "OK");
    story_->run_ms(2000);
  }
  void TearDown() override { story_->expect_recovery(); }

  void add_learner() {
    const std::string id = std::to_string(spare_);
    story_->start(spare_);
    ASSERT_EQ(story_->client(leader_).ask({"MEMBER", "ADD", id, "node-" + id + ":7000", "LEARNER"}),
              "OK");
    story_->run_ms(5000);
  }
  int64_t now_us() { return story_->simulation().world().now_us(); }
  int64_t round_trips_at(Endpoint node) {
    ScenarioClient client = story_->client(node);
    std::string reply;
    client.listen([&](const std::string& text) { reply = text; });
    const int64_t begin_us = now_us();
    client.send({"GET", "k"});
    step_until(
        *story_, [&] { return !reply.empty(); }, kSecondUs);
    client.listen(nullptr);
    EXPECT_EQ(reply, "the-value");
    return (now_us() - begin_us + kRoundUs / 4) / kRoundUs;
  }

  std::optional<Scenario> story_;
  Endpoint leader_ = 0, follower_ = 0, spare_ = 0;
};

TEST_F(ScenarioReadRoundsTest, OneAtEachOfThreeVoters) {
  ASSERT_NO_FATAL_FAILURE(begin(3));
  for (Endpoint node = 1; node <= 3; ++node) EXPECT_EQ(round_trips_at(node), 1) << node;
}

TEST_F(ScenarioReadRoundsTest, NoReadWaitsForADisk) {
  ASSERT_NO_FATAL_FAILURE(begin(3));
  for (Endpoint node = 1; node <= 3; ++node) story_->node(node).stick_disk(now_us() + kSecondUs);
  story_->client(leader_).send({"SET", "other", "v"});
  for (Endpoint node = 1; node <= 3; ++node) EXPECT_EQ(round_trips_at(node), 1) << node;
}

TEST_F(ScenarioReadRoundsTest, TwoAtAFollowerOfFiveVoters) {
  ASSERT_NO_FATAL_FAILURE(begin(5));
  EXPECT_EQ(round_trips_at(leader_), 1);
  EXPECT_EQ(round_trips_at(follower_), 2);
}

TEST_F(ScenarioReadRoundsTest, TwoAtALearner) {
  ASSERT_NO_FATAL_FAILURE(begin(3));
  ASSERT_NO_FATAL_FAILURE(add_learner());
  EXPECT_EQ(round_trips_at(spare_), 2);
}

TEST_F(ScenarioReadRoundsTest, TwoAtAFollowerOfTheLastRelease) {
  ASSERT_NO_FATAL_FAILURE(begin(3, server::peer::ReadIndex::kVouchesSince - 1));
  EXPECT_EQ(round_trips_at(follower_), 2);
}

TEST_F(ScenarioReadRoundsTest, TwoWhileAMembershipIsUncommitted) {
  ASSERT_NO_FATAL_FAILURE(begin(3));
  story_->node(leader_).stick_disk(now_us() + kSecondUs);
  story_->client(leader_).send({"MEMBER", "ADD", "4", "node-4:7000", "LEARNER"});
  story_->run_ms(100);
  ASSERT_FALSE(replica_of(*story_, leader_).membership_committed());
  EXPECT_EQ(round_trips_at(follower_), 2);
}

TEST_F(ScenarioReadRoundsTest, TwoAtADoubtfulVoter) {
  ASSERT_NO_FATAL_FAILURE(begin(3));
  ASSERT_EQ(story_->client(leader_).ask({"SET", "later", "lost-value"}), "OK");
  ASSERT_EQ(story_->client(leader_).ask({"SET", "last", "v"}), "OK");
  story_->run_ms(100);
  story_->power_cut(follower_);
  damage_log(*story_, story_->node(follower_), "lost-value");
  story_->start(follower_);
  ASSERT_TRUE(step_until(
      *story_,
      [&] {
        return story_->node(follower_).loaded() &&
               story_->node(follower_).node()->log().disk().quiet();
      },
      kSecondUs));
  story_->node(follower_).stick_disk(now_us() + 5 * kSecondUs);
  story_->run_ms(2500);
  EXPECT_EQ(round_trips_at(follower_), 2);
  EXPECT_TRUE(replica_of(*story_, follower_).doubtful());
}

// Its last answered heartbeat is always more than two heartbeats old.
TEST_F(ScenarioReadRoundsTest, UsersCostADistantLeaderNoFurtherRound) {
  ASSERT_NO_FATAL_FAILURE(begin(3));
  ScenarioClient client = story_->client(leader_);
  ASSERT_EQ(client.ask({"ACL", "SETUSER", "bob", "on", ">p"}), "OK");
  ASSERT_EQ(client.ask({"CONFIG", "SET", "heartbeat-ms", "10"}), "OK");
  story_->run_ms(1000);
  EXPECT_EQ(round_trips_at(leader_), 1);
}

TEST_F(ScenarioReadRoundsTest, ACommandThatWaitsForCurrentUsersAsksOnce) {
  ASSERT_NO_FATAL_FAILURE(begin(3));
  ScenarioClient client = story_->client(leader_);
  ASSERT_EQ(client.ask({"ACL", "SETUSER", "bob", "on", ">p"}), "OK");
  story_->run_ms(2000);
  const uint64_t before = network_of(*story_).bytes_of(leader_);
  for (int i = 0; i < 10; ++i) {
    story_->client(leader_).send({"ACL", "USERS"});
  }
  story_->run_ms(100);
  EXPECT_LT(network_of(*story_).bytes_of(leader_) - before, 3000u);
}

// The voter's request may have been sent long before the other reads came.
TEST_F(ScenarioReadRoundsTest, AVotersRequestConfirmsNoOtherRead) {
  ASSERT_NO_FATAL_FAILURE(begin(3));
  ASSERT_NO_FATAL_FAILURE(add_learner());
  for (Endpoint voter = 1; voter <= 3; ++voter) network_of(*story_).block(leader_, voter);
  story_->run_ms(100);
  ScenarioClient at_leader = story_->client(leader_), at_learner = story_->client(spare_);
  EXPECT_EQ(at_leader.ask({"GET", "k"}, 100), "silence");
  EXPECT_EQ(at_learner.ask({"GET", "k"}, 100), "silence");
  EXPECT_EQ(story_->client(follower_).ask({"GET", "k"}, 100), "silence");
  EXPECT_EQ(at_leader.answer(100), "silence");
  EXPECT_EQ(at_learner.answer(100), "silence");
  story_->reconnect();
  EXPECT_EQ(at_leader.answer(), "the-value");
  EXPECT_EQ(at_learner.answer(), "the-value");
}

TEST_F(ScenarioReadRoundsTest, ARequestOfAnotherTermIsRefused) {
  ASSERT_NO_FATAL_FAILURE(begin(3));
  const std::string old_term = std::to_string(replica_of(*story_, leader_).term().value());
  network_of(*story_).block(follower_, leader_);
  story_->client(follower_).send({"GET", "k"});
  story_->run_ms(100);
  story_->hand_over(other_than(leader_, follower_));
  story_->run_ms(200);
  story_->hand_over(leader_);
  story_->run_ms(200);
  std::vector<std::string> refusals;  // that field of each answer for the old term
  network_of(*story_).watch([&](Endpoint from, Endpoint to, std::string_view bytes) {
    if (from != leader_ || to != follower_) return;
    resp::ReplyReader reader;
    reader.feed(bytes);
    for (resp::Reply sent; reader.next(sent) == resp::ReplyReader::Result::kReply;) {
      const std::vector<resp::Reply>& words = sent.elements;
      if (words.size() > 5 && words[1].text == server::peer::kReadIndexAck &&
          words[2].text == old_term) {
        refusals.push_back(words[5].text);
      }
    }
  });
  story_->reconnect();
  story_->run_ms(100);
  network_of(*story_).watch(nullptr);
  EXPECT_THAT(refusals, testing::AllOf(testing::Contains("1"), testing::Each("1")));
}

TEST_F(ScenarioReadRoundsTest, ANewLeaderGivesNoIndexBeforeItsFirstCommit) {
  ASSERT_NO_FATAL_FAILURE(begin(3));
  const Endpoint third = other_than(leader_, follower_);
  ScenarioClient reader = story_->client(third);
  // The write is committed, but only the old leader knows that.
  network_of(*story_).block(leader_, third);
  ScenarioClient writer = story_->client(leader_);
  const storage::Lsn before = log_of(*story_, leader_).last().lsn;
  writer.send({"SET", "k", "new"});
  ASSERT_TRUE(step_until(
      *story_, [&] { return log_of(*story_, follower_).last().lsn > before; }, kSecondUs));
  network_of(*story_).block(leader_, follower_);
  ASSERT_EQ(writer.answer(), "OK");
  story_->power_cut(leader_);
  ASSERT_TRUE(step_until(
      *story_, [&] { return replica_of(*story_, follower_).leading(); }, 10 * kSecondUs));
  story_->node(follower_).stick_disk(now_us() + kSecondUs);
  EXPECT_EQ(reader.ask({"GET", "k"}), "new");
}

}  // namespace
}  // namespace kvorum::simulation
