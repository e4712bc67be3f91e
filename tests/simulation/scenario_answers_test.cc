// What clients are told of writes that were not answered yet when their leader was deposed.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

using testing::StartsWith;

// Figure 8 of the Raft paper: on the old leader's disk a record is replaced by the next leader's,
// and then brought back by the leader after that. `old_` leads, and its INCR has reached `witness_`
// alone; then `next_` leads, and what it appends reaches only `old_`.
class ScenarioAnswersTest : public testing::Test {
 protected:
  // `client_` has sent INCR and has no answer yet; `old_` has another record in its place.
  void replace_the_write(Scenario& story) {
    story.elect();
    story.run_ms(2500);  // the last digest record is everywhere
    old_ = story.leader();
    witness_ = story.follower(0);
    client_.emplace(story.client(old_));
    const auto others = {story.follower(1), story.follower(2), story.follower(3)};
    for (const Endpoint other : others) {
      cut_off(story, old_, other);
      cut_off(story, witness_, other);
    }
    ASSERT_EQ(client_->ask({"INCR", "n"}, 50), "silence");
    written_ = log_of(story, old_).last();
    ASSERT_EQ(log_of(story, witness_).last(), written_);
    ASSERT_TRUE(step_until(
        story, [&] { return story.leader() != 0 && story.leader() != old_; }, 5 * kSecondUs));
    next_ = story.leader();
    story.reconnect();
    for (Endpoint id = 1; id <= 5; ++id) {
      if (id != old_ && id != next_) {
        cut_off(story, old_, id);
        cut_off(story, next_, id);
      }
    }
    ASSERT_TRUE(step_until(
        story, [&] { return log_of(story, old_).last().term > written_.term; }, kSecondUs));
    ASSERT_FALSE(replica_of(story, old_).log().contains(written_));
  }

  std::optional<ScenarioClient> client_;
  Endpoint old_ = 0, witness_ = 0, next_ = 0;
  storage::Position written_;
};

TEST_F(ScenarioAnswersTest, AReplacedWriteThatALaterLeaderCommitsIsAnsweredAsExecuted) {
  Scenario story(5);
  ASSERT_NO_FATAL_FAILURE(replace_the_write(story));
  ASSERT_TRUE(step_until(
      story, [&] { return story.leader() == witness_; }, 5 * kSecondUs));
  story.reconnect();
  EXPECT_EQ(client_->ask({"PING"}), "1") << "to INCR";
  EXPECT_EQ(story.client(witness_).ask({"GET", "n"}), "1");
  story.expect_recovery();
}

TEST_F(ScenarioAnswersTest, AReplacedWriteIsRepeatedOnceTheOtherIsCommitted) {
  Scenario story(5);
  ASSERT_NO_FATAL_FAILURE(replace_the_write(story));
  story.crash(witness_);
  story.reconnect();
  EXPECT_EQ(client_->ask({"PING"}), "1") << "to INCR";
  EXPECT_EQ(story.client(old_).ask({"GET", "n"}), "1");
  story.start(witness_);
  story.expect_recovery();
}

TEST_F(ScenarioAnswersTest, AReplacedWriteIsOfUnknownOutcomeWhileNothingIsCommitted) {
  Scenario story(5);
  ASSERT_NO_FATAL_FAILURE(replace_the_write(story));
  EXPECT_THAT(client_->ask({"PING"}), StartsWith("-TIMEOUT")) << "to INCR";
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
