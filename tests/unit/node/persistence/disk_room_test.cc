#include "server/engine/persistence/disk_room.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kvorum::server {
namespace {

constexpr uint64_t kMB = 1'000'000;

TEST(DiskRoomTest, ALargeDiskNeedsNoEarlySnapshot) {
  const DiskPlan plan =
      plan_disk({.free = 1'000'000 * kMB, .log_since = 900 * kMB, .next_snapshot = 2000 * kMB});
  EXPECT_GT(plan.snapshot_at, 100'000 * kMB);
  EXPECT_GT(plan.segment_bytes, 1000 * kMB);
  EXPECT_GT(plan.log_left, plan.low);
  EXPECT_EQ(plan.excess, 0u);
}

TEST(DiskRoomTest, TheLogDoesNotGetTheRoomOfTheNextSnapshot) {
  DiskUse use{.free = 100 * kMB, .next_snapshot = 60 * kMB};
  EXPECT_EQ(plan_disk(use).log_left, 40 * kMB);
  use.snapshot_held = 60 * kMB;  // there already
  EXPECT_EQ(plan_disk(use).log_left, 100 * kMB);
}

TEST(DiskRoomTest, SpareSegmentsDoNotCountAsRoomForTheLog) {
  const DiskUse use{.free = 10 * kMB, .log_held = 7 * kMB, .spare_held = 6 * kMB};
  EXPECT_EQ(plan_disk(use).log_left, 11 * kMB);
}

TEST(DiskRoomTest, ASnapshotThatDoesNotFitIsReported) {
  EXPECT_TRUE(plan_disk({.free = 10, .next_snapshot = 30, .snapshot_held = 20}).snapshot_fits);
  EXPECT_FALSE(plan_disk({.free = 9, .next_snapshot = 30, .snapshot_held = 20}).snapshot_fits);
}

TEST(DiskRoomTest, SpareSegmentsGoIfASnapshotWouldOnlyJustFit) {
  DiskUse use{.free = 81, .log_held = 20, .spare_held = 20, .next_snapshot = 80};
  EXPECT_EQ(plan_disk(use).spare_to_give, 9u);
  use.snapshot_held = 80;
  use.free = 0;
  EXPECT_EQ(plan_disk(use).spare_to_give, 0u);
}

TEST(DiskRoomTest, HistoryGoesBeforeTheLogRunsOutAndNoSooner) {
  EXPECT_EQ(plan_disk({.free = 30 * kMB, .history = 70 * kMB}).excess, 0u);
  EXPECT_EQ(plan_disk({.free = 10 * kMB, .log_since = 10 * kMB, .history = 80 * kMB}).excess,
            15 * kMB);
}

TEST(DiskRoomTest, HistoryAlsoGivesWhatTheNextSnapshotLacks) {
  EXPECT_EQ(plan_disk({.free = 10 * kMB, .history = 80 * kMB, .next_snapshot = 50 * kMB}).excess,
            60 * kMB);
}

// Simulates the node's files on a disk of `volume`, with `data` that is overwritten for ever. While
// a snapshot is taken, `written_meanwhile` is written to the log. Returns the least room that the
// log had left.
uint64_t overwrite_for_ever(uint64_t volume, uint64_t data, uint64_t written_meanwhile) {
  uint64_t least = volume;
  uint64_t log = 0, snapshot = 0, spare = 0;
  for (int round = 0; round < 10; ++round) {
    const auto plan = [&] {
      return plan_disk({.free = volume - snapshot - spare - log,
                        .log_since = log,
                        .next_snapshot = data,
                        .snapshot_held = spare});
    };
    while (log < plan().snapshot_at) log += kMB / 10;
    log += written_meanwhile;
    least = std::min(least, plan().log_left);
    spare = snapshot;
    snapshot = data;
    log = written_meanwhile;
  }
  return least;
}

TEST(DiskRoomTest, AVolumeOfFourTimesTheDataIsEnoughForEver) {
  EXPECT_GT(overwrite_for_ever(200 * kMB, 50 * kMB, 25 * kMB), 20 * kMB);
  EXPECT_GT(overwrite_for_ever(200 * kMB, 1 * kMB, 50 * kMB), 20 * kMB);
}

}  // namespace
}  // namespace kvorum::server
