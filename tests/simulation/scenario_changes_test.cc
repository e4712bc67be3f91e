// The change stream shows what is committed, once, or says that it cannot.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "storage/log/wal.h"
#include "tests/simulation/scenario.h"
#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

// Of "[position [changes]]".
std::string next_position_in(const std::string& reply) {
  return reply.substr(1, reply.find(' ') - 1);
}

// The SETs of a reply: "[SET a 1][SET b 2]". An error is returned as it is.
std::string sets_in(const std::string& reply) {
  if (!reply.starts_with('[')) return reply;
  std::string sets;
  for (size_t at = reply.find("[SET "); at != std::string::npos; at = reply.find("[SET ", at + 1)) {
    sets += reply.substr(at, reply.find(']', at) + 1 - at);
  }
  return sets;
}

TEST(ScenarioChangesTest, WritesOfACutOffLeaderAreNeverShown) {
  Scenario story(3, [](Parameters& parameters) { parameters.write_quorum = "1"; });
  story.elect();
  const Endpoint old = story.leader();
  ScenarioClient writer = story.client(old), consumer = story.client(old);
  ASSERT_EQ(writer.ask({"SET", "k", "before"}), "OK");
  const std::string first = consumer.ask({"CHANGES", "OLDEST", "BLOCK", "1000"});
  ASSERT_EQ(sets_in(first), "[SET k before]");
  const std::string position = next_position_in(first);

  story.cut_off(old);
  ASSERT_EQ(writer.ask({"SET", "k", "lost"}), "OK");
  ASSERT_TRUE(story.node(old).leads());
  EXPECT_EQ(consumer.ask({"CHANGES", position, "BLOCK", "1"}), "[" + position + " []]");

  ASSERT_TRUE(step_until(
      story, [&] { return story.leader() != 0 && story.leader() != old; }, 5 * kSecondUs));
  story.wait_for_leader();
  ASSERT_EQ(story.client(story.leader()).ask({"SET", "k", "after"}), "OK");
  // It does not say for ever that nothing has changed.
  EXPECT_THAT(consumer.ask({"CHANGES", position, "BLOCK", "0"}, 20'000),
              testing::StartsWith("-CLUSTERDOWN "));
  story.reconnect();
  for (Endpoint id = 1; id <= 3; ++id) {
    story.run_ms(1000);
    EXPECT_EQ(sets_in(story.client(id).ask({"CHANGES", position})), "[SET k after]") << id;
  }
  story.expect_recovery();
}

TEST(ScenarioChangesTest, ACutOffNodeThatCannotTakeASnapshotSaysSo) {
  Scenario story(3);
  story.elect();
  const Endpoint old = story.leader();
  const std::string removed = std::to_string(story.follower(0));
  ASSERT_EQ(story.client(old).ask({"SET", "k", "v"}), "OK");
  story.cut_off(old);
  ScenarioClient administrator = story.client(old);
  administrator.send({"MEMBER", "REMOVE", removed});
  story.run_ms(2000);
  EXPECT_THAT(story.client(old).ask({"CHANGES", "SNAPSHOT", "BLOCK", "0"}, 20'000),
              testing::StartsWith("-CLUSTERDOWN "));
}

TEST(ScenarioChangesTest, PositionOutlastsRestartsAndHoldsAtEveryNode) {
  Scenario story(3);
  story.elect();
  ScenarioClient writer = story.client(story.leader());
  std::string position = next_position_in(writer.ask({"CHANGES", "NOW"}));
  for (const char* value : {"1", "2", "3"}) ASSERT_EQ(writer.ask({"SET", "k", value}), "OK");
  for (Endpoint id = 1; id <= 3; ++id) {
    for (Endpoint each = 1; each <= 3; ++each) story.power_cut(each);
    story.elect();
    story.run_ms(1000);
    const std::string reply = story.client(id).ask({"CHANGES", position, "COUNT", "1"});
    ASSERT_EQ(sets_in(reply), base::concat("[SET k ", id, "]"));
    position = next_position_in(reply);
  }
  EXPECT_EQ(sets_in(story.client(1).ask({"CHANGES", position})), "");
  story.expect_recovery();
}

TEST(ScenarioChangesTest, PositionThatIsGoneIsAnErrorAndASnapshotGoesOn) {
  Scenario story(3, [](Parameters& parameters) {
    parameters.segment_bytes = 4 << 10;
    parameters.snapshot_wal_bytes = 8 << 10;
  });
  story.elect();
  const Endpoint follower = story.follower();
  ScenarioClient writer = story.client(story.leader()), consumer = story.client(follower);
  // At another node: the one that a consumer has asked keeps its log for a while.
  const std::string gone = next_position_in(writer.ask({"CHANGES", "NOW"}));
  for (int i = 0; i < 60; ++i) ASSERT_EQ(writer.ask({"SET", "k", std::string(1000, 'v')}), "OK");
  ASSERT_EQ(writer.ask({"SET", "k", "last"}), "OK");
  story.run_ms(500);
  ASSERT_GT(log_of(story, follower).wal().oldest_lsn().value(), 10u);
  EXPECT_THAT(consumer.ask({"CHANGES", gone}).substr(0, 80), testing::StartsWith("-NOPOSITION "));

  std::string position = "SNAPSHOT", sets;
  for (int step = 0; step < 10 && !position.starts_with("c1-"); ++step) {
    const std::string reply = consumer.ask({"CHANGES", position, "COUNT", "1"});
    sets += sets_in(reply);
    position = next_position_in(reply);
    if (step == 0) {
      ASSERT_EQ(writer.ask({"SET", "k", "later"}), "OK");
    }
  }
  EXPECT_EQ(sets, "[SET k last]");
  EXPECT_EQ(sets_in(consumer.ask({"CHANGES", position, "BLOCK", "1000"})), "[SET k later]");
  story.expect_recovery();
}

// A server refuses a library while another one still has a function of the same name.
TEST(ScenarioChangesTest, LibrariesThatExchangeFunctionsAreDeletedFirst) {
  Scenario story(3);
  story.elect();
  ScenarioClient client = story.client(story.leader());
  const auto load = [&client](const std::string& library, const std::string& function) {
    const std::string code = base::concat("#!lua name=", library, "\nredis.register_function('",
                                          function, "', function() return 1 end)");
    EXPECT_EQ(client.ask({"FUNCTION", "LOAD", code}), library);
  };
  load("a", "f");
  load("b", "g");
  const std::string dump = client.ask({"FUNCTION", "DUMP"});
  ASSERT_EQ(client.ask({"FUNCTION", "FLUSH"}), "OK");
  load("a", "g");
  load("b", "f");
  const std::string position = next_position_in(client.ask({"CHANGES", "NOW"}));
  ASSERT_EQ(client.ask({"FUNCTION", "RESTORE", dump, "REPLACE"}), "OK");
  const std::string reply = client.ask({"CHANGES", position, "BLOCK", "1000", "FOR", "SERVER"});
  const size_t first_load = reply.find("[FUNCTION LOAD ");
  ASSERT_NE(first_load, std::string::npos) << reply;
  EXPECT_LT(reply.find("[FUNCTION DELETE a]"), first_load) << reply;
  EXPECT_LT(reply.find("[FUNCTION DELETE b]"), first_load) << reply;
  story.expect_well();
}

// The leader of a cluster that takes a snapshot after every few writes.
class ScenarioPositionsTest : public testing::Test {
 protected:
  void SetUp() override {
    story_.elect();
    writer_.emplace(story_.client(story_.leader()));
  }
  ScenarioClient consumer() { return story_.client(story_.leader()); }
  std::string newest_position() { return next_position_in(writer_->ask({"CHANGES", "NOW"})); }
  void write_through_snapshots() {
    for (int i = 0; i < 40; ++i) {
      ASSERT_EQ(writer_->ask({"SET", "busy", std::string(1000, 'v')}), "OK");
    }
    story_.run_ms(500);
  }
  std::string first_set_after(const std::string& position) {
    return sets_in(writer_->ask({"CHANGES", position, "MATCH", "quiet:*", "COUNT", "1"}));
  }

  Scenario story_{3, [](Parameters& parameters) {
                    parameters.segment_bytes = 4 << 10;
                    parameters.snapshot_wal_bytes = 8 << 10;
                  }};
  std::optional<ScenarioClient> writer_;
};

TEST_F(ScenarioPositionsTest, PositionOfALostReplyLastsAMinuteAndNoLonger) {
  const std::string position = newest_position();
  ASSERT_EQ(writer_->ask({"SET", "quiet:1", "a"}), "OK");
  write_through_snapshots();
  ASSERT_EQ(sets_in(consumer().ask({"CHANGES", position, "MATCH", "quiet:*"})), "[SET quiet:1 a]");
  story_.run_ms(55'000);
  write_through_snapshots();
  EXPECT_EQ(first_set_after(position), "[SET quiet:1 a]");
  story_.run_ms(62'000);
  write_through_snapshots();
  EXPECT_THAT(first_set_after(position), testing::StartsWith("-NOPOSITION "));
}

TEST_F(ScenarioPositionsTest, WaitForRareKeysKeepsItsPositionAndEndsWithANewerOne) {
  const std::string position = newest_position();
  story_.run_ms(62'000);  // until CHANGES NOW no longer keeps the position
  ScenarioClient waiting = consumer();
  ASSERT_EQ(waiting.ask({"CHANGES", position, "BLOCK", "0", "MATCH", "quiet:*"}, 10), "silence");
  write_through_snapshots();
  EXPECT_EQ(first_set_after(position), "");  // as after a reconnect
  const std::string answer = waiting.answer(30'000);
  EXPECT_EQ(answer, "[" + newest_position() + " []]");
}

TEST_F(ScenarioPositionsTest, ManyPausedConsumersKeepTheirPositions) {
  std::vector<std::string> positions;
  for (int i = 0; i < 40; ++i) {
    positions.push_back(newest_position());
    ASSERT_EQ(writer_->ask({"SET", base::concat("quiet:", i), std::string(1000, 'v')}), "OK");
  }
  write_through_snapshots();
  for (size_t i = 0; i < positions.size(); ++i) {
    EXPECT_THAT(first_set_after(positions[i]),
                testing::StartsWith(base::concat("[SET quiet:", i, " ")));
  }
}

TEST_F(ScenarioPositionsTest, ManyPausedConsumersKeepTheirPlacesInSnapshots) {
  ASSERT_EQ(writer_->ask({"SET", "quiet:1", "a"}), "OK");
  std::vector<std::string> positions;
  positions.reserve(40);
  while (positions.size() < 40) {
    positions.push_back(next_position_in(writer_->ask({"CHANGES", "SNAPSHOT", "COUNT", "1"})));
  }
  for (const std::string& position : positions) {
    EXPECT_EQ(first_set_after(position), "[SET quiet:1 a]");
  }
}

TEST_F(ScenarioPositionsTest, RepeatedStepOfASnapshotHasTheSameChanges) {
  ASSERT_EQ(writer_->ask({"MSET", "a", "1", "b", "2", "c", "3"}), "OK");
  const std::string step = next_position_in(writer_->ask({"CHANGES", "SNAPSHOT", "COUNT", "1"}));
  const std::string reply = writer_->ask({"CHANGES", step, "COUNT", "1"});
  EXPECT_EQ(writer_->ask({"CHANGES", step, "COUNT", "2"}), reply);
}

}  // namespace
}  // namespace kvorum::simulation
