// One member's wall clock is wrong: no key may expire early, live too long or come back. The
// simulation knows the true time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "base/text.h"
#include "tests/simulation/scenario.h"
#include "tests/simulation/virtual_clock.h"

namespace kvorum::simulation {
namespace {

constexpr int64_t kHourMs = 3'600'000;
constexpr int64_t kDayMs = 24 * kHourMs;
constexpr int64_t kFarMs = 70 * 365 * kDayMs;
// How far expiry may be off: differences between right clocks, and the time that messages take.
constexpr int64_t kToleranceMs = 150;
// Longer than it takes to ask all nodes: the scenario looks for each answer every 50 ms.
constexpr int64_t kSoonMs = 2000;

class ScenarioTimeTest : public testing::Test {
 protected:
  static int64_t now_ms(Scenario& story) {
    return (VirtualClock::kEpochUs + story.simulation().world().now_us()) / 1000;
  }
  static void set_clock(Scenario& story, Endpoint id, int64_t wrong_ms) {
    story.node(id).clock().set_wall_offset(story.simulation().world().now_us(), wrong_ms * 1000);
  }
  // The key is there on all running nodes, and they say that it expires at `expiry_ms`.
  static void expect_lives(Scenario& story, const std::string& key, int64_t expiry_ms) {
    for (const auto& node : story.simulation().nodes()) {
      if (!node->loaded()) continue;
      ScenarioClient client = story.client(node->id());
      EXPECT_EQ(client.ask({"GET", key}), "v") << key << " at node " << node->id();
      const auto left = base::parse_integer<int64_t>(client.ask({"PTTL", key}));
      ASSERT_TRUE(left.has_value());
      EXPECT_NEAR(static_cast<double>(*left), static_cast<double>(expiry_ms - now_ms(story)),
                  kToleranceMs)
          << key << " at node " << node->id();
    }
  }
  static void expect_gone(Scenario& story, const std::string& key) {
    for (const auto& node : story.simulation().nodes()) {
      if (!node->loaded()) continue;
      EXPECT_EQ(story.client(node->id()).ask({"GET", key}), "nil")
          << key << " at node " << node->id();
    }
  }
  // Keys that are set now, through any node, expire on time.
  static void expect_time_is_right(Scenario& story) {
    for (const auto& node : story.simulation().nodes()) {
      if (!node->loaded()) continue;
      ScenarioClient client = story.client(node->id());
      const int64_t now = now_ms(story);
      ASSERT_EQ(client.ask({"SET", "hour", "v", "EX", "3600"}), "OK");
      ASSERT_EQ(client.ask({"SET", "soon", "v", "PX", "2000"}), "OK");
      ASSERT_EQ(client.ask({"SET", "at", "v", "PXAT", std::to_string(now + kSoonMs)}), "OK");
      const std::string time = client.ask({"TIME"});
      const auto seconds = base::parse_integer<int64_t>(time.substr(1, time.find(' ') - 1));
      EXPECT_NEAR(static_cast<double>(seconds.value_or(0)), static_cast<double>(now) / 1000, 1.2);
      expect_lives(story, "hour", now + kHourMs);
      expect_lives(story, "soon", now + kSoonMs);
      expect_lives(story, "at", now + kSoonMs);
      story.run_ms(now + kSoonMs + kToleranceMs - now_ms(story));
      expect_gone(story, "soon");
      expect_gone(story, "at");
    }
  }
};

TEST_F(ScenarioTimeTest, OneWrongClockMovesNoExpiry) {
  for (const int64_t wrong_ms : {kHourMs, -kHourMs, kDayMs, -kDayMs, kFarMs, -kFarMs}) {
    for (const bool leads : {true, false}) {
      SCOPED_TRACE(base::concat(wrong_ms, " ms ", leads ? "at the leader" : "at a follower"));
      Scenario story(3);
      story.elect();
      const Endpoint wrong = leads ? story.leader() : story.follower();
      const int64_t expiry_ms = now_ms(story) + kHourMs;
      ASSERT_EQ(story.client(story.leader()).ask({"SET", "old", "v", "EX", "3600"}), "OK");
      set_clock(story, wrong, wrong_ms);
      story.run_ms(500);
      expect_lives(story, "old", expiry_ms);
      expect_time_is_right(story);
      set_clock(story, wrong, 0);
      story.run_ms(500);
      expect_lives(story, "old", expiry_ms);
      expect_time_is_right(story);
      story.expect_recovery();
    }
  }
}

TEST_F(ScenarioTimeTest, TimeGoesOnOverFailovers) {
  for (const int64_t wrong_ms : {kHourMs, -kHourMs, kFarMs, -kFarMs}) {
    SCOPED_TRACE(wrong_ms);
    Scenario story(3);
    story.elect();
    const Endpoint wrong = story.follower();
    const int64_t expiry_ms = now_ms(story) + kHourMs;
    ASSERT_EQ(story.client(story.leader()).ask({"SET", "old", "v", "EX", "3600"}), "OK");
    set_clock(story, wrong, wrong_ms);
    story.hand_over(wrong);
    expect_lives(story, "old", expiry_ms);
    expect_time_is_right(story);
    // The node with the wrong clock leads with one follower left, and no third clock says which of
    // the two is right.
    const Endpoint away = story.follower();
    story.crash(away);
    expect_lives(story, "old", expiry_ms);
    expect_time_is_right(story);
    story.start(away);
    story.run_ms(1000);
    story.crash(wrong);
    story.wait_for_leader();
    expect_lives(story, "old", expiry_ms);
    expect_time_is_right(story);
    story.start(wrong);
    story.run_ms(1000);
    expect_lives(story, "old", expiry_ms);
    story.expect_recovery();
  }
}

TEST_F(ScenarioTimeTest, TheTimeIsRightAfterARestartOfAllNodes) {
  for (const int64_t wrong_ms : {kHourMs, -kHourMs, kFarMs, -kFarMs}) {
    for (const bool third_comes_later : {false, true}) {
      SCOPED_TRACE(base::concat(wrong_ms, " ms", third_comes_later ? ", two first" : ""));
      Scenario story(3);
      story.elect();
      const int64_t expiry_ms = now_ms(story) + kHourMs;
      ASSERT_EQ(story.client(story.leader()).ask({"SET", "old", "v", "EX", "3600"}), "OK");
      for (Endpoint id = 1; id <= 3; ++id) story.power_cut(id);
      set_clock(story, 1, wrong_ms);
      story.run_ms(3000);
      for (Endpoint id = 1; id <= (third_comes_later ? 2 : 3); ++id) story.start(id);
      story.wait_for_leader();
      expect_lives(story, "old", expiry_ms);
      expect_time_is_right(story);
      const int64_t next_ms = now_ms(story) + kHourMs;
      ASSERT_EQ(story.client(story.leader()).ask({"SET", "new", "v", "EX", "3600"}), "OK");
      story.start(3);
      story.run_ms(1000);
      expect_lives(story, "old", expiry_ms);
      expect_lives(story, "new", next_ms);
      story.expect_recovery();
    }
  }
}

// The node has only its own wrong clock then, and writes a snapshot. A node that starts from it
// must not take the right clocks for late ones.
TEST_F(ScenarioTimeTest, WritesBeforeTheTimeIsKnownDoNotMisleadTheNextStart) {
  for (const int64_t wrong_ms : {kDayMs, kFarMs}) {
    SCOPED_TRACE(wrong_ms);
    Scenario story(3);
    story.elect();
    const Endpoint wrong = story.leader(), other = story.follower(), away = 6 - wrong - other;
    const int64_t expiry_ms = now_ms(story) + kHourMs;
    ASSERT_EQ(story.client(wrong).ask({"SET", "old", "v", "EX", "3600"}), "OK");
    story.run_ms(500);
    story.crash(other);
    ASSERT_EQ(story.client(wrong).ask({"SET", "so", "that it has the longer log"}), "OK");
    story.crash(away);
    story.crash(wrong);
    set_clock(story, wrong, wrong_ms);
    story.start(wrong);
    story.run_ms(1000);
    ASSERT_THAT(story.client(wrong).ask({"BGSAVE"}), testing::StartsWith("Background"));
    story.run_ms(1000);
    story.crash(wrong);
    story.start(wrong);
    story.start(other);
    story.wait_for_leader();
    ASSERT_EQ(story.leader(), wrong);
    expect_lives(story, "old", expiry_ms);
    story.start(away);
    story.run_ms(1000);
    expect_lives(story, "old", expiry_ms);
    story.expect_recovery();
  }
}

// The founder writes the first record when nobody knows yet what time it is.
TEST_F(ScenarioTimeTest, AWrongClockOfTheFounderDoesNotCount) {
  for (const int nodes : {2, 3}) {
    for (const int64_t wrong_ms : {kHourMs, kFarMs}) {
      SCOPED_TRACE(base::concat(nodes, " nodes, ", wrong_ms, " ms"));
      Scenario story(nodes);
      set_clock(story, 1, wrong_ms);
      story.elect();
      expect_time_is_right(story);
      ASSERT_EQ(story.client(1).ask({"SET", "k", "v"}), "OK");
      const std::string version = story.client(1).ask({"OBJECT", "VERSION", "k"});
      const auto stamp_ms = base::parse_integer<int64_t>(version.substr(0, version.find('-')));
      EXPECT_LE(stamp_ms.value_or(kFarMs), now_ms(story) + kToleranceMs) << "nor the stamps";
      story.expect_recovery();
    }
  }
}

TEST_F(ScenarioTimeTest, AFollowerAsksTheLeaderAboutAnExpiredKey) {
  Scenario story(3);
  story.elect();
  const Endpoint leader = story.leader();
  const auto keys = [&] { return story.node(leader).node()->keyspace().size(0); };
  ScenarioClient client = story.client(leader);
  ASSERT_EQ(client.ask({"SET", "k", "v", "PX", "500"}), "OK");
  ASSERT_EQ(client.ask({"CLIENT", "PAUSE", "60000", "WRITE"}), "OK");  // nor does it expire keys
  story.run_ms(1000);
  ASSERT_EQ(keys(), 1u);
  EXPECT_EQ(story.client(story.follower()).ask({"GET", "k"}), "nil");
  EXPECT_EQ(keys(), 0u) << "the leader has deleted it";
  ASSERT_EQ(client.ask({"CLIENT", "UNPAUSE"}), "OK");
  story.expect_recovery();
}

// Heartbeats wait in the socket of a stopped process. When it resumes they tell a time long past.
TEST_F(ScenarioTimeTest, AHeartbeatThatHasWaitedBringsNoExpiredKeyBack) {
  Scenario story(3);
  story.elect();
  const Endpoint leader = story.leader(), stopped = story.follower();
  ScenarioClient client = story.client(stopped);
  ASSERT_EQ(client.ask({"CLIENT", "CONSISTENCY", "prefix"}), "OK");
  ASSERT_EQ(client.ask({"SET", "k", "v", "PX", "2000"}), "OK");
  story.node(stopped).pause(10'000'000);
  story.run_ms(300);
  story.crash(leader);  // so no later heartbeat follows on this connection
  story.run_ms(9000);
  EXPECT_EQ(client.ask({"GET", "k"}), "nil");
  story.expect_recovery();
}

// This happened to an operator: sessions outlived their time for as long as there was no leader.
TEST_F(ScenarioTimeTest, AFollowerWithoutALeaderHidesExpiredKeys) {
  for (const char* level : {"session", "prefix"}) {
    SCOPED_TRACE(level);
    Scenario story(3);
    story.elect();
    const Endpoint left = story.follower();
    ScenarioClient client = story.client(left);
    ASSERT_EQ(client.ask({"CLIENT", "CONSISTENCY", level}), "OK");
    ASSERT_EQ(client.ask({"SET", "short", "v", "PX", "1000"}), "OK");
    ASSERT_EQ(client.ask({"SET", "long", "v", "EX", "3600"}), "OK");
    story.run_ms(100);
    set_clock(story, left, -kHourMs);
    for (Endpoint id = 1; id <= 3; ++id) {
      if (id != left) story.crash(id);
    }
    EXPECT_EQ(client.ask({"GET", "short"}), "v");
    story.run_ms(1000);
    EXPECT_EQ(client.ask({"GET", "short"}), "nil");
    EXPECT_EQ(client.ask({"GET", "long"}), "v");
    story.expect_recovery();
  }
}

// Right clocks differ by milliseconds, and a lock's owner may check that its time has not grown.
TEST_F(ScenarioTimeTest, NoNodeShowsMoreTimeToLiveThanWasSet) {
  Scenario story(3);
  story.elect();
  for (Endpoint behind = 1; behind <= 3; ++behind) {
    for (Endpoint id = 1; id <= 3; ++id) set_clock(story, id, id == behind ? -8 : 0);
    story.run_ms(1500);
    ScenarioClient client = story.client(behind);
    client.send({"SET", "key", "v", "PX", "9499"});
    client.send({"PTTL", "key"});
    client.send({"TTL", "key"});
    client.send({"HSETEX", "hash", "PX", "9000", "FIELDS", "1", "f", "v"});
    client.send({"HTTL", "hash", "FIELDS", "1", "f"});
    ASSERT_EQ(client.answer(), "OK");
    EXPECT_THAT(std::stoi(client.answer()), testing::AllOf(testing::Gt(9400), testing::Le(9499)));
    EXPECT_EQ(client.answer(), "9");
    ASSERT_EQ(client.answer(), "1");
    EXPECT_EQ(client.answer(), "[9]");
  }
}

// While its clock is wrong, a node alone behaves as Redis does. Once it is corrected, times are
// right again, though the stamps of the log are two hours ahead.
TEST_F(ScenarioTimeTest, ANodeAloneFollowsItsClockOnceThatIsCorrected) {
  Scenario story(1);
  story.elect();
  set_clock(story, 1, 2 * kHourMs);
  story.run_ms(1500);
  ASSERT_EQ(story.client(1).ask({"SET", "k", "v"}), "OK");
  set_clock(story, 1, 0);
  expect_time_is_right(story);
  story.crash(1);
  story.start(1);
  story.wait_for_leader();
  expect_time_is_right(story);
}

}  // namespace
}  // namespace kvorum::simulation
