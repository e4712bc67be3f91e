// A leader whose disk answers late or not at all: it hands over if that helps, and only then.
#include <gtest/gtest.h>

#include <string>

#include "tests/simulation/scenario_support.h"

namespace kvorum::simulation {
namespace {

constexpr int64_t kLong = 3600 * kSecondUs;

class ScenarioDiskTest : public ::testing::Test {
 protected:
  ScenarioDiskTest() : story_(3, [](Parameters& parameters) { parameters.sync_us = 100; }) {
    story_.elect();
    story_.run_ms(1000);
  }

  // Each write of the log takes `factor` / 10 ms on average, and sometimes five times as long.
  void make_slow(Endpoint id, int64_t factor) { story_.node(id).slow_disk(factor, kLong); }

  // One client writes through a follower. Returns how many elections there were meanwhile.
  uint64_t write_for_ms(int64_t ms) {
    const storage::Term before = replica_of(story_, story_.leader()).term();
    ScenarioClient client = story_.client(story_.follower());
    const int64_t end_us = story_.simulation().world().now_us() + ms * 1000;
    while (story_.simulation().world().now_us() < end_us) {
      EXPECT_EQ(client.ask({"SET", "key", "value"}), "OK");
    }
    return replica_of(story_, story_.leader()).term().value() - before.value();
  }

  Scenario story_;
};

// The next leader needs that follower, whose first answer waits for the sync of the new term.
TEST_F(ScenarioDiskTest, ACleanStopTakesOneElectionThoughAFollowersSyncsAreSlow) {
  const Endpoint old = story_.leader();
  const storage::Term before = replica_of(story_, old).term();
  // A new leader waits for up to ten election timeouts, which is 3 s.
  story_.node(story_.follower(0)).stick_disk(story_.simulation().world().now_us() + 2'500'000);
  ASSERT_EQ(story_.client(old).ask({"SET", "key", "value"}), "OK");
  story_.node(old).kept_down = true;
  story_.node(old).stop_cleanly();
  story_.run_ms(8000);
  ASSERT_NE(story_.leader(), 0U);
  EXPECT_EQ(replica_of(story_, story_.leader()).term().value(), before.value() + 1);
}

TEST_F(ScenarioDiskTest, ALeaderWhoseDiskIsSlowerThanTheOthersHandsOverOnce) {
  const Endpoint slow = story_.leader();
  make_slow(slow, 1000);
  EXPECT_EQ(write_for_ms(30'000), 1u);
  EXPECT_NE(story_.leader(), slow);
  story_.expect_recovery();
}

TEST_F(ScenarioDiskTest, ALeaderWhoseDiskIsStuckHandsOverOnce) {
  const Endpoint stuck = story_.leader();
  story_.node(stuck).stick_disk(story_.simulation().world().now_us() + 20 * kSecondUs);
  EXPECT_EQ(write_for_ms(2000), 1u);
  EXPECT_NE(story_.leader(), stuck);
  EXPECT_EQ(write_for_ms(20'000), 0u);
  story_.expect_recovery();
}

TEST_F(ScenarioDiskTest, WhereAllDisksAreSlowTheLeaderStays) {
  for (Endpoint id = 1; id <= 3; ++id) make_slow(id, 4000);
  EXPECT_EQ(write_for_ms(60'000), 0u);
  story_.expect_recovery();
}

TEST_F(ScenarioDiskTest, APreferredNodeWithASlowDiskCausesFewElections) {
  const Endpoint slow = story_.follower(1);
  story_.node(slow).set_option("replica-priority", "1");
  make_slow(slow, 1200);
  EXPECT_LE(write_for_ms(60'000), 4u);
  story_.expect_recovery();
}

// The disk keeps up with the log, but stalls whenever its node is told to campaign. Writes wait
// until the leader gives up, and then the late campaign deposes that leader.
TEST_F(ScenarioDiskTest, APreferredNodeThatFailsToTakeOverIsAskedEverMoreRarely) {
  const Endpoint preferred = story_.follower(1);
  const storage::Term before = replica_of(story_, story_.leader()).term();
  const World& world = story_.simulation().world();
  ScenarioClient client = story_.client(story_.follower(0));
  client.listen([](const std::string& reply) { EXPECT_EQ(reply, "OK"); });
  story_.node(preferred).set_option("replica-priority", "1");
  const auto is_told = [&] {
    return story_.leader() != 0 && replica_of(story_, story_.leader()).transfer_announced();
  };
  int stalls = 0;
  for (const int64_t end_us = world.now_us() + 60 * kSecondUs; world.now_us() < end_us;) {
    const bool told = step_until(story_, is_told, kSecondUs / 10);
    ASSERT_EQ(world.verdict.text(), "");
    client.send({"SET", "key", "value"});
    if (!told) continue;
    story_.node(preferred).stick_disk(world.now_us() + kSecondUs);
    story_.run_ms(1000);
    ++stalls;
  }
  story_.wait_for_leader();
  EXPECT_GE(stalls, 2);
  // Pauses of 10, 20 and 40 s leave room for three attempts, and each costs two terms.
  EXPECT_LE(replica_of(story_, story_.leader()).term().value() - before.value(), 6u);
  EXPECT_TRUE(
      story_.simulation().run_until([&] { return story_.leader() == preferred; }, 30 * kSecondUs));
  story_.expect_recovery();
}

// Nothing can be committed without its disk, whichever node leads.
TEST_F(ScenarioDiskTest, ALeaderNeededForAMajorityStays) {
  const Endpoint leader = story_.leader();
  story_.crash(story_.follower());
  make_slow(leader, 2000);  // two of the longest writes in a row are within the write timeout
  ScenarioClient client = story_.client(leader);
  for (int i = 0; i < 40; ++i) EXPECT_EQ(client.ask({"SET", "key", "value"}), "OK");
  EXPECT_EQ(story_.leader(), leader);
  story_.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
