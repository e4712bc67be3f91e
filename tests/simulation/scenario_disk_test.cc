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
