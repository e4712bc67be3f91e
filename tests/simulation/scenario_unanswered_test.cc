// Forwarded commands whose answer does not come: the log tells the follower which of them it may
// send again, and what the others have answered and published.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "tests/simulation/scenario.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using testing::StartsWith;

ScenarioClient idle_worker(Scenario& story, Endpoint node) {
  ScenarioClient client = story.client(node);
  EXPECT_EQ(client.ask({"BLPOP", "jobs", "0"}, 50), "silence");
  return client;
}

// One of the two followers becomes the leader.
TEST(ScenarioUnansweredTest, IdleWorkersOutliveTheLeaderInTheirOrder) {
  for (const bool power_cut : {false, true}) {
    Scenario story(3);
    story.elect();
    ScenarioClient first = idle_worker(story, story.follower(0));
    ScenarioClient second = idle_worker(story, story.follower(1));
    ScenarioClient third = idle_worker(story, story.follower(0));
    power_cut ? story.power_cut(story.leader()) : story.crash(story.leader());
    ASSERT_EQ(first.answer(2000), "silence");
    EXPECT_EQ(story.client(story.leader()).ask({"RPUSH", "jobs", "a", "b", "c", "d"}), "4");
    EXPECT_EQ(first.answer(), "[jobs a]");
    EXPECT_EQ(second.answer(), "[jobs b]");
    EXPECT_EQ(third.answer(), "[jobs c]");
    EXPECT_EQ(first.ask({"LRANGE", "jobs", "0", "-1"}), "[d]");
    story.expect_recovery();
  }
}

// The worker's node gets the record only from the next leader.
TEST(ScenarioUnansweredTest, AWorkerWhoseAnswerIsLostIsNotServedTwice) {
  Scenario story(3);
  story.elect();
  const Endpoint old = story.leader(), asked = story.follower();
  ScenarioClient worker = idle_worker(story, asked);
  network_of(story).block(old, asked);
  EXPECT_EQ(story.client(old).ask({"RPUSH", "jobs", "a", "b"}), "2");
  story.power_cut(old);
  network_of(story).slow_down(asked,
                              20'000);  // it learns the new term some ticks before the record
  EXPECT_EQ(worker.answer(), "[jobs a]");
  EXPECT_EQ(worker.ask({"LRANGE", "jobs", "0", "-1"}), "[b]");
  story.expect_recovery();
}

TEST(ScenarioUnansweredTest, ASnapshotMayHideTheRecordOfACommand) {
  Scenario story(3, [](Parameters& parameters) {
    parameters.segment_bytes = 4 << 10;
    parameters.snapshot_wal_bytes = 8 << 10;
    // The follower is away for less than an outage.
    parameters.election_timeout_ms = 3000;
    parameters.write_timeout_ms = 20'000;
  });
  story.elect();
  const Endpoint old = story.leader(), asked = story.follower(), next = other_than(old, asked);
  ScenarioClient worker = idle_worker(story, asked);
  network_of(story).block(old, asked);
  ScenarioClient producer = story.client(old);
  EXPECT_EQ(producer.ask({"RPUSH", "jobs", "a", "b"}), "2");
  for (int i = 0; i < 20; ++i) ASSERT_EQ(producer.ask({"SET", "k", std::string(3000, 'v')}), "OK");
  story.run_ms(1500);
  // It forgets the records in its memory.
  story.crash(next);
  story.start(next);
  story.run_ms(500);
  ASSERT_NO_FATAL_FAILURE(story.hand_over(next));
  EXPECT_EQ(worker.answer(), "closed");
  EXPECT_GT(story.simulation().world().faults.of(Fault::kLogReplaced), 0u);
  EXPECT_EQ(story.client(asked).ask({"LRANGE", "jobs", "0", "-1"}), "[b]");
  story.expect_recovery();
}

TEST(ScenarioUnansweredTest, ACommitDoesNotProveAQuorumOfAll) {
  Scenario story(5);
  story.elect();
  story.run_ms(500);
  ScenarioClient client = story.client(story.follower(0));
  ASSERT_EQ(client.ask({"CLIENT", "QUORUM", "all"}), "OK");
  story.cut_off(story.follower(1));
  ASSERT_EQ(client.ask({"INCR", "n"}, 50), "silence");
  story.crash(story.leader());
  EXPECT_THAT(client.answer(), StartsWith("-TIMEOUT"));
  EXPECT_EQ(client.ask({"GET", "n"}), "1");
  story.expect_recovery();
}

// Of five nodes, only the client's gets the record of a script before the leader dies. It has just
// been elected, and so has applied the record, which is not committed.
class ScenarioInheritedRecordTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(story_.elect());
    story_.run_ms(500);
    old_ = story_.leader();
    asked_ = story_.follower();
    client_ = story_.client(asked_);
    subscriber_ = subscriber_at(story_, asked_, "news");
    for (Endpoint one = 1; one <= 5; ++one) {
      for (Endpoint other = 1; other < one; ++other) {
        if (one != asked_ && other != asked_) cut_off(story_, one, other);
      }
    }
    constexpr char kScript[] = "redis.call('PUBLISH', 'news', 'm') return redis.call('INCR', 'n')";
    ASSERT_EQ(client_->ask({"EVAL", kScript, "0"}, 20), "silence");
    story_.crash(old_);
    ASSERT_TRUE(step_until(
        story_, [&] { return story_.node(asked_).leads(); }, 5 * kSecondUs));
  }
  void depose() {
    network_of(story_).partition_anew([&] {
      story_.cut_off(old_);
      story_.cut_off(asked_);
    });
    ASSERT_TRUE(step_until(
        story_, [&] { return story_.leader() != 0 && story_.leader() != asked_; }, 5 * kSecondUs));
    ASSERT_EQ(story_.client(story_.leader()).ask({"GET", "n"}), "nil");
  }

  Scenario story_{5};
  Endpoint old_ = 0, asked_ = 0;
  std::optional<ScenarioClient> client_, subscriber_;
};

TEST_F(ScenarioInheritedRecordTest, ItsOutputIsDeliveredAfterTheCommit) {
  EXPECT_EQ(client_->answer(), "1");
  EXPECT_EQ(subscriber_->answer(), "[message news m]");
  story_.expect_recovery();
  EXPECT_EQ(subscriber_->answer(1000), "silence");
}

TEST_F(ScenarioInheritedRecordTest, ItsOutputIsDroppedIfItIsReplaced) {
  ASSERT_NO_FATAL_FAILURE(depose());
  story_.expect_recovery();
  EXPECT_THAT(client_->answer(), StartsWith("-TIMEOUT"));
  EXPECT_EQ(subscriber_->answer(1000), "silence");
}

TEST_F(ScenarioInheritedRecordTest, ItsOutputIsWithheldWhileTheNodeIsCutOff) {
  ASSERT_NO_FATAL_FAILURE(depose());
  EXPECT_THAT(client_->answer(), StartsWith("-TIMEOUT"));
  EXPECT_EQ(subscriber_->answer(1000), "silence");
  story_.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
