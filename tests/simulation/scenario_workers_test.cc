// A worker that keeps its connection keeps its job: a blocking pop never gets -TIMEOUT.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class ScenarioWorkersTest : public testing::Test {
 protected:
  void begin(Scenario& story, const std::string& job = "a") {
    story.elect();
    story.run_ms(500);
    leader_ = story.leader();
    follower_ = story.follower();
    ASSERT_EQ(story.client(leader_).ask({"RPUSH", "jobs", job}), "1");
  }
  static void silence_all_links(Scenario& story) {
    for (const auto& node : story.simulation().nodes()) story.cut_off(node->id());
  }
  // The followers get the pop's record, but the leader does not hear that.
  void pop_and_silence(Scenario& story, ScenarioClient& worker,
                       const std::vector<std::string>& pop) {
    const storage::Lsn before = log_of(story, leader_).last().lsn;
    worker.send(pop);
    ASSERT_TRUE(step_until(
        story, [&] { return log_of(story, follower_).last().lsn > before; }, kSecondUs));
    silence_all_links(story);
  }

  Endpoint leader_ = 0, follower_ = 0;
};

TEST_F(ScenarioWorkersTest, APopOutlastsAnOutageAndItsOwnTimeout) {
  const std::vector<std::vector<std::string>> pops = {
      {"BRPOP", "jobs", "1"},
      {"BLMPOP", "1", "1", "jobs", "LEFT"},
      {"BLMOVE", "jobs", "taken", "LEFT", "RIGHT", "1"},
      {"ONCE", "id", "BLPOP", "jobs", "1"}};
  for (const auto& pop : pops) {
    for (const bool at_leader : {true, false}) {
      SCOPED_TRACE(pop[0] + (at_leader ? " at the leader" : " at a follower"));
      Scenario story(3);
      ASSERT_NO_FATAL_FAILURE(begin(story, "the-job"));
      ScenarioClient worker = story.client(at_leader ? leader_ : follower_);
      ASSERT_NO_FATAL_FAILURE(pop_and_silence(story, worker, pop));
      EXPECT_EQ(worker.answer(10'000), "silence");
      story.reconnect();
      EXPECT_THAT(worker.answer(), HasSubstr("the-job"));
      EXPECT_EQ(worker.ask({"LLEN", "jobs"}), "0");
      story.expect_recovery();
    }
  }
}

TEST_F(ScenarioWorkersTest, AnUndonePopIsRepeatedAtTheNextLeader) {
  Scenario story(3);
  ASSERT_NO_FATAL_FAILURE(begin(story));
  ScenarioClient worker = story.client(leader_);
  story.cut_off(leader_);
  EXPECT_EQ(worker.ask({"BRPOP", "jobs", "30"}, 5000), "silence");
  story.reconnect();
  EXPECT_EQ(worker.answer(), "[jobs a]");
  EXPECT_EQ(worker.ask({"LLEN", "jobs"}), "0");
  story.expect_recovery();
}

TEST_F(ScenarioWorkersTest, AWriteBehindAPopStillGetsItsError) {
  Scenario story(3);
  ASSERT_NO_FATAL_FAILURE(begin(story));
  ScenarioClient worker = story.client(leader_);
  for (int n = 0; n < 2; ++n) network_of(story).block(story.follower(n), leader_);
  worker.send({"BRPOP", "jobs", "30"});
  EXPECT_EQ(worker.ask({"INCR", "n"}, 5000), "silence");
  story.reconnect();
  EXPECT_EQ(worker.answer(), "[jobs a]");
  EXPECT_THAT(worker.answer(), StartsWith("-TIMEOUT"));
  story.expect_recovery();
}

TEST_F(ScenarioWorkersTest, AMinuteOfOutageClosesTheConnection) {
  for (const bool at_leader : {true, false}) {
    Scenario story(3);
    ASSERT_NO_FATAL_FAILURE(begin(story));
    ScenarioClient worker = story.client(at_leader ? leader_ : follower_);
    ASSERT_NO_FATAL_FAILURE(pop_and_silence(story, worker, {"BRPOP", "jobs", "0"}));
    EXPECT_EQ(worker.answer(60'000), "silence");
    EXPECT_EQ(worker.answer(2000), "closed");
    story.expect_recovery();
  }
}

TEST_F(ScenarioWorkersTest, SentinelsClientsAreClosedWhenTheOutageBegins) {
  for (const bool at_leader : {true, false}) {
    Scenario story(3);
    ASSERT_NO_FATAL_FAILURE(begin(story));
    const Endpoint asked = at_leader ? leader_ : follower_;
    story.node(asked).set_option("sentinel-name", "main");
    ScenarioClient worker = story.client(asked);
    ASSERT_NO_FATAL_FAILURE(pop_and_silence(story, worker, {"BRPOP", "jobs", "0"}));
    EXPECT_EQ(worker.answer(2000), "closed");
    story.expect_recovery();
  }
}

TEST_F(ScenarioWorkersTest, ALongJobOutlivesTheLeader) {
  Scenario story(3);
  const std::string job(2 << 20, 'j');
  ASSERT_NO_FATAL_FAILURE(begin(story, job));
  story.run_ms(500);
  ScenarioClient worker = story.client(follower_);
  const storage::Lsn before = log_of(story, leader_).last().lsn;
  worker.send({"BRPOP", "jobs", "30"});
  ASSERT_TRUE(step_until(
      story, [&] { return log_of(story, follower_).last().lsn > before; }, kSecondUs));
  story.power_cut(leader_);
  const std::string answer = worker.answer();
  EXPECT_TRUE(answer == "[jobs " + job + "]") << answer.substr(0, 100);
  story.expect_recovery();
}

TEST_F(ScenarioWorkersTest, ACommittedPopIsAnsweredThoughItsQuorumIsMissing) {
  for (const bool leader_dies : {false, true}) {
    Scenario story(5);
    ASSERT_NO_FATAL_FAILURE(begin(story));
    ScenarioClient worker = story.client(follower_);
    ASSERT_EQ(worker.ask({"CLIENT", "QUORUM", "all"}), "OK");
    story.cut_off(story.follower(1));
    ASSERT_EQ(worker.ask({"BRPOP", "jobs", "30"}, 200), "silence");
    if (leader_dies) story.crash(leader_);
    EXPECT_EQ(worker.answer(), "[jobs a]");
    story.expect_recovery();
  }
}

// The snapshot ends after the lsn of the pop, whose record it does not contain.
TEST_F(ScenarioWorkersTest, ASnapshotAtAFormerLeaderClosesTheConnection) {
  Scenario story(3, [](Parameters& parameters) {
    parameters.segment_bytes = 4 << 10;
    parameters.snapshot_wal_bytes = 8 << 10;
  });
  ASSERT_NO_FATAL_FAILURE(begin(story));
  ScenarioClient worker = story.client(leader_), producer = story.client(follower_);
  story.cut_off(leader_);
  ASSERT_EQ(worker.ask({"BRPOP", "jobs", "30"}, 2000), "silence");
  for (int i = 0; i < 40; ++i) ASSERT_EQ(producer.ask({"SET", "k", std::string(3000, 'v')}), "OK");
  // The others forget the records in their memory.
  for (const Endpoint id : {follower_, other_than(leader_, follower_)}) {
    story.run_ms(1500);
    story.crash(id);
    story.start(id);
  }
  story.run_ms(2000);
  story.reconnect();
  EXPECT_EQ(worker.answer(), "closed");
  EXPECT_GT(story.simulation().world().faults.of(Fault::kLogReplaced), 0u);
  EXPECT_EQ(story.client(follower_).ask({"LRANGE", "jobs", "0", "-1"}), "[a]");
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
