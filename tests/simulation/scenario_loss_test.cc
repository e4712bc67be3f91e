// One node is down, and a second one comes back with less than it has acknowledged.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "tests/simulation/data_loss.h"
#include "tests/simulation/scenario_damage.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

class ScenarioLossTest : public testing::Test {
 protected:
  using Kind = DataLoss::Kind;

  void SetUp() override {
    story_.elect();
    leader_ = story_.leader();
    victim_ = story_.follower(0);
    absent_ = story_.follower(1);
    story_.run_ms(300);
    story_.crash(absent_);
  }
  void write() {
    ScenarioClient client = story_.client(leader_);
    for (int i = 1; i <= 5; ++i) ASSERT_EQ(client.ask({"INCR", "n"}), std::to_string(i));
  }
  void write_and_lose(Kind kind) {
    DataLoss loss(story_.node(victim_), kind);
    write();
    loss.strike();
    note_damage(story_, story_.node(victim_));
  }
  void expect_that_the_others_wait_for_the_leader() {
    story_.crash(leader_);
    story_.start(victim_);
    story_.start(absent_);
    story_.run_ms(3000);
    ASSERT_EQ(story_.leader(), 0u) << "elected without acknowledged records";
    story_.crash(victim_);
    story_.start(victim_);
    story_.run_ms(3000);
    ASSERT_EQ(story_.leader(), 0u) << "a restart has ended the doubt";
    story_.start(leader_);
    story_.wait_for_leader();
    EXPECT_EQ(story_.client(victim_).ask({"GET", "n"}), "5");
    story_.expect_recovery();
  }
  void play(Kind kind) {
    write_and_lose(kind);
    expect_that_the_others_wait_for_the_leader();
  }

  Scenario story_{3};
  Endpoint leader_ = 0, victim_ = 0, absent_ = 0;
};

TEST_F(ScenarioLossTest, ACopyInANewDirectory) { play(Kind::kCopyInNewDirectory); }
TEST_F(ScenarioLossTest, ACopyOverTheDirectory) { play(Kind::kCopyOverDirectory); }
TEST_F(ScenarioLossTest, ACopyOfTheChangedFiles) { play(Kind::kCopyOfChangedFiles); }
TEST_F(ScenarioLossTest, AMissingSegment) { play(Kind::kSegmentMissing); }
TEST_F(ScenarioLossTest, AnEmptySegment) { play(Kind::kSegmentEmpty); }
TEST_F(ScenarioLossTest, AShortenedSegment) { play(Kind::kSegmentShortened); }
TEST_F(ScenarioLossTest, AMissingSegmentAndMark) { play(Kind::kSegmentAndMarkMissing); }
TEST_F(ScenarioLossTest, APowerCutAfterConfigSet) { play(Kind::kPowerCut); }
TEST_F(ScenarioLossTest, ANewMount) { play(Kind::kNewMount); }
TEST_F(ScenarioLossTest, AFailedWriteBack) { play(Kind::kFailedWriteBack); }

TEST_F(ScenarioLossTest, AFailedSync) {
  story_.node(victim_).set_option("fsync", "everysec");
  write();
  story_.node(victim_).fail_next_sync();
  ASSERT_TRUE(step_until(
      story_, [&] { return !story_.node(victim_).loaded(); }, 2 * kSecondUs));
  note_damage(story_, story_.node(victim_));
  expect_that_the_others_wait_for_the_leader();
}

TEST_F(ScenarioLossTest, HeartbeatsDoNotEndTheDoubtOfANodeThatTakesNoRecords) {
  write_and_lose(Kind::kCopyInNewDirectory);
  story_.start(victim_);
  SimulatedNode& victim = story_.node(victim_);
  ASSERT_TRUE(step_until(
      story_, [&] { return victim.loaded(); }, kSecondUs));
  victim.stick_disk(story_.simulation().world().now_us() + 2 * kSecondUs);
  story_.run_ms(1000);
  ASSERT_EQ(replica_of(story_, victim_).leader().value(), leader_);
  EXPECT_TRUE(replica_of(story_, victim_).doubtful());
  story_.expect_recovery();
}

TEST_F(ScenarioLossTest, ACrashAloneCausesNoDoubtUnderAnyPolicy) {
  story_.node(victim_).set_option("fsync", "never");
  write();
  story_.crash(victim_);
  story_.crash(leader_);
  story_.start(victim_);
  story_.start(absent_);
  story_.wait_for_leader();
  EXPECT_EQ(story_.client(absent_).ask({"GET", "n"}), "5");
  story_.expect_recovery();
}

TEST_F(ScenarioLossTest, ALeaderThatIsKilledInsideAWriteServesAgain) {
  write();
  story_.run_ms(1500);
  cut_off(story_, leader_, victim_);
  story_.node(leader_).die_inside_write();
  story_.client(leader_).send({"SET", "long", std::string(20'000, 'x')});
  ASSERT_TRUE(step_until(
      story_, [&] { return !story_.node(leader_).loaded(); }, kSecondUs));
  story_.power_cut(victim_);  // the record is no longer on its way
  story_.reconnect();
  story_.start(victim_);
  story_.wait_for_leader();
  EXPECT_EQ(story_.client(leader_).ask({"MGET", "n", "long"}), "[5 nil]");
  story_.expect_recovery();
}

TEST_F(ScenarioLossTest, ANewOwnerAfterACrashCausesNoDoubt) {
  write();
  story_.crash(victim_);
  story_.crash(leader_);
  story_.node(victim_).disk().change_owner();
  story_.start(victim_);
  story_.start(absent_);
  story_.wait_for_leader();
  EXPECT_EQ(story_.client(absent_).ask({"GET", "n"}), "5");
  story_.expect_recovery();
}

TEST(ScenarioFirstStartTest, AKillInsideTheFirstWriteLeavesTheNodeAVoter) {
  Scenario story(3);
  story.node(3).die_inside_write();
  story.simulation().start_nodes();
  ASSERT_TRUE(step_until(
      story, [&] { return story.node(3).loaded(); }, 5 * kSecondUs));
  ASSERT_EQ(story.simulation().world().faults.of(Fault::kKillInsideWrite), 1u);
  EXPECT_TRUE(replica_of(story, 3).is_voter());
  EXPECT_FALSE(replica_of(story, 3).doubtful());
  story.expect_recovery();
}

// Takes the place of the checkers, which end a run as soon as a committed record is lost.
class NoCheckers final : public Observer {
  void process_started(SimulatedNode&) override {}
  void process_ends(SimulatedNode&) override {}
  void disk_wiped(SimulatedNode&) override {}
  void input_handled(SimulatedNode&) override {}
  void turn_ended(SimulatedNode&) override {}
  void reply_leaves(SimulatedNetwork::ConnectionId, const resp::Reply&,
                    const ReplyFacts&) override {}
};

TEST_F(ScenarioLossTest, AfterAnUnnoticedRollbackTheLastCopyIsKept) {
  static NoCheckers no_checkers;
  World& world = story_.simulation().world();
  world.observer = &no_checkers;
  const Files old = copy_directory(story_.node(victim_));
  write();
  ASSERT_EQ(story_.client(leader_).ask({"SET", "k", "only here"}), "OK");
  story_.crash(leader_);
  story_.crash(victim_);
  for (const auto& [name, contents] : old) {
    if (name.starts_with("segment-") || name.starts_with("end-"))
      story_.node(victim_).disk().overwrite("data/" + name, contents);
  }
  story_.start(victim_);
  story_.start(absent_);
  story_.wait_for_leader();
  ASSERT_EQ(story_.client(absent_).ask({"GET", "n"}), "nil");

  story_.start(leader_);
  story_.run_ms(3000);
  ASSERT_THAT(std::exchange(world.verdict, {}).text(),
              testing::HasSubstr(base::concat("node ", leader_, " gave up")));
  story_.start(leader_);
  EXPECT_THAT(world.verdict.text(), testing::HasSubstr("refuses to start: data/last-copy"));
  EXPECT_NE(place_in_log(story_.node(leader_), "only here").first, "");
}

}  // namespace
}  // namespace kvorum::simulation
