// How work that can wait, such as a snapshot's slices, shares the loop with commands.
#include "server/engine/host/spare_time.h"

#include <gtest/gtest.h>

#include "server/engine/persistence/persistence.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

class SpareTimeTest : public NodeFixture {
 protected:
  SpareTimeTest() {
    host.us_per_look = 10;
    begin_tick(true);
  }
  void begin_tick(bool executed, bool awaited = false) {
    time_.begin_tick(now_us_, executed, awaited);
  }
  // Works for as long as it may; returns how many µs that took.
  int64_t work() {
    const int64_t begin_us = host.stopwatch_now_us;
    while (time_.left()) host.stopwatch_now_us += 20;
    return host.stopwatch_now_us - begin_us;
  }

  SpareTime time_{host};
  int64_t now_us_ = 1'000'000;
};

TEST_F(SpareTimeTest, ASliceEndsByTheClock) {
  const int64_t us = work();
  EXPECT_GT(us, 100);
  EXPECT_LT(us, 200);
  EXPECT_FALSE(time_.left());
}

TEST_F(SpareTimeTest, ASliceWaitsUntilNothingIsToBeExecuted) {
  while (work() > 0) begin_tick(false);
  now_us_ += SpareTime::kIntervalUs;
  begin_tick(true);
  EXPECT_FALSE(time_.left());
  EXPECT_TRUE(time_.more_at_once());
  now_us_ += 50;
  begin_tick(false);
  EXPECT_TRUE(time_.left());
}

TEST_F(SpareTimeTest, TheLoopSleepsBetweenSlicesWhileCommandsCome) {
  while (work() > 0) begin_tick(false);
  EXPECT_FALSE(time_.more_at_once());
  now_us_ += SpareTime::kIntervalUs / 2;
  begin_tick(false);
  EXPECT_FALSE(time_.left());
  EXPECT_FALSE(time_.more_at_once());
}

TEST_F(SpareTimeTest, ALongSleepIsPartlyMadeUpForInSeveralSlices) {
  while (work() > 0) begin_tick(false);
  now_us_ += 15'000;
  int slices = 0;
  for (begin_tick(true); time_.more_at_once(); begin_tick(false)) {
    const int64_t us = work();
    EXPECT_LT(us, 200);
    if (us > 0) ++slices;
  }
  EXPECT_GE(slices, 4);
  EXPECT_LE(slices, 6);
}

TEST_F(SpareTimeTest, WorkGetsAShareOfTheLoopUnderFullLoad) {
  int64_t worked_us = 0;
  const int64_t begin_us = now_us_;
  for (; now_us_ < begin_us + 1'000'000; now_us_ += 500) {
    begin_tick(true);
    worked_us += work();
  }
  EXPECT_GE(worked_us, 60'000);
  EXPECT_LE(worked_us, 75'000);
}

// A command every 100 µs, and the loop finds nothing to execute in between.
TEST_F(SpareTimeTest, WorkGetsAboutAThirdOfTheLoopUnderLightLoad) {
  int64_t worked_us = 0;
  const int64_t begin_us = now_us_;
  for (; now_us_ < begin_us + 1'000'000; now_us_ += 100) {
    begin_tick(true);
    begin_tick(false);
    worked_us += work();
  }
  EXPECT_GE(worked_us, 300'000);
  EXPECT_LE(worked_us, 375'000);
}

TEST_F(SpareTimeTest, WithoutCommandsSlicesFollowEachOther) {
  now_us_ += SpareTime::kQuietUs;
  for (int i = 0; i < 10; ++i) {
    begin_tick(false);
    EXPECT_GT(work(), 100);
    EXPECT_TRUE(time_.more_at_once());
  }
}

TEST_F(SpareTimeTest, UrgentWorkRunsWithoutPauses) {
  for (int i = 0; i < 10; ++i) {
    begin_tick(true, true);
    EXPECT_GT(work(), 100);
    EXPECT_TRUE(time_.more_at_once());
  }
}

// Readers with long pipelines keep the loop for 5 ms each time.
TEST_F(SpareTimeTest, UrgentWorkGetsAThirdOfTheLoopUnderAnyLoad) {
  begin_tick(true, true);
  now_us_ += work();
  const int64_t begin_us = now_us_;
  int64_t worked_us = 0;
  for (int i = 0; i < 100; ++i) {
    now_us_ += 5000;
    begin_tick(true, true);
    const int64_t us = work();
    EXPECT_LT(us, 2 * 5000);
    worked_us += us;
    now_us_ += us;
  }
  EXPECT_GT(worked_us, (now_us_ - begin_us) * 3 / 10);
  EXPECT_LT(worked_us, (now_us_ - begin_us) * 4 / 10);
}

// --- A whole node.

class SnapshotSliceTest : public NodeFixture {
 protected:
  static constexpr int kKeys = 20'000;

  SnapshotSliceTest() {
    Session& session = connect();
    for (int i = 0; i < kKeys; ++i) execute(session, {"SET", std::to_string(i), "value"});
    settle();
  }
  // How many keys of the running snapshot one tick writes.
  uint64_t keys_of_a_tick() {
    const uint64_t before = node->persistence().figures().snapshot_keys_done;
    node->tick();
    return node->persistence().figures().snapshot_keys_done - before;
  }
};

TEST_F(SnapshotSliceTest, GoesOnAsLongAsTheClockAllows) {
  run({"BGSAVE"});
  host.us_per_look = 100;
  const uint64_t slow = keys_of_a_tick();
  EXPECT_GT(slow, 0u);
  EXPECT_LT(slow, 300u);
  host.us_per_look = 10;
  advance_ms(1);
  EXPECT_GT(keys_of_a_tick(), 5 * slow);
}

TEST_F(SnapshotSliceTest, EndsUnderFullLoadThoughCommandsComeFirst) {
  run({"BGSAVE"});
  host.us_per_look = 20;
  int slices = 0, turns = 0;
  for (; node->persistence().snapshot_in_progress(); ++turns) {
    ASSERT_LT(turns, 1000);
    run({"SET", "key", "value"});
    host.monotonic_now_us += 500;
    slices += keys_of_a_tick() > 1 ? 1 : 0;  // one key may be written because it changes
  }
  EXPECT_GT(slices, kKeys / 2000);
  EXPECT_LE(slices, turns / 4 + 1);
}

// It takes longer the more entries the keyspace has.
TEST_F(NodeFixture, AReplacedKeyspaceIsFreedOnTheBackgroundThread) {
  ASSERT_FALSE(host.run_one(Lane::kBackground));
  node->replace_keyspace(std::make_unique<storage::Keyspace>(1));
  EXPECT_TRUE(host.run_one(Lane::kBackground));
}

}  // namespace
}  // namespace kvorum::server
