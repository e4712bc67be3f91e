// How much of the log keep-for and keep-bytes keep, so that any moment can be restored.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "server/engine/persistence/kept_moments.h"
#include "server/engine/persistence/persistence.h"
#include "storage/log/wal.h"
#include "storage/snapshot/snapshot_file.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

class RetentionTest : public NodeFixture {};

TEST_F(RetentionTest, KeepsALogFromItsBeginningUntilASnapshotIsOldEnough) {
  set_option("keep-for", "3600");
  set_option("snapshot-interval", "0");
  set_option("segment-size", "1mb");
  restart();
  const auto snapshot = [this] {
    ASSERT_TRUE(node->persistence().start_snapshot().ok());
    while (node->persistence().snapshot_in_progress()) {
      tick();
      settle();
    }
    settle();
  };
  const auto fill = [this](int megabytes) {
    for (int i = 0; i < megabytes; ++i) run({"SET", "k", std::string(1 << 20, 'x')});
  };
  fill(5);
  advance_ms(7'200'000);  // the log is older than what is to be kept
  fill(5);
  snapshot();
  // A restore to half an hour ago needs the log before the first snapshot.
  EXPECT_EQ(node->log().wal().oldest_lsn(), storage::Lsn{1});
  advance_ms(3'700'000);
  fill(5);
  snapshot();
  EXPECT_GT(node->log().wal().oldest_lsn(), storage::Lsn{1}) << "the first one is old enough now";
}

TEST_F(RetentionTest, ALargeDiskKeepsExtraSpareSegmentsWithFsyncEverysec) {
  constexpr uint64_t kSparesOnAnyDisk = 4;
  set_option("fsync", "everysec");
  set_option("snapshot-interval", "0");
  set_option("segment-size", "1mb");
  restart();
  for (int i = 0; i < 24; ++i) {
    run({"SET", "k", std::string(600'000, 'x')});
    advance_ms(1100);  // the log is synced, and the free space measured
    tick();
    settle();
  }
  ASSERT_TRUE(node->persistence().start_snapshot().ok());
  finish_snapshot();
  settle();
  EXPECT_GT(node->log().wal().stats().spares, kSparesOnAnyDisk);
}

class KeptMomentTest : public NodeFixture {
 protected:
  KeptMomentTest() {
    set_option("snapshot-interval", "0");
    set_option("segment-size", "1mb");
    restart();
    write_and_snapshot();
    run({"SET", "wanted", "v"});
    before_ = node->log().last().lsn;
  }
  void write_and_snapshot() {
    for (int i = 0; i < 3; ++i) run({"SET", "k", std::string(1 << 20, 'x')});
    ASSERT_TRUE(node->persistence().start_snapshot().ok());
    do {
      tick();
      settle();
    } while (node->persistence().snapshot_in_progress());
  }
  std::vector<storage::SnapshotName> snapshots() {
    return storage::list_snapshots(host.disk, options.values().data_dir).value();
  }
  std::string keep(storage::Lsn lsn) {
    return run({"CONFIG", "SET", "keep-lsn", std::to_string(lsn.value())});
  }
  bool can_restore() {
    const storage::Lsn base = snapshots().front().lsn;
    return base <= before_ && node->log().wal().oldest_lsn() <= base.next();
  }

  storage::Lsn before_{0};
};

TEST_F(KeptMomentTest, AFlushCanBeUndoneForADayThroughRestartsAndSnapshots) {
  run({"FLUSHALL"});
  restart();
  write_and_snapshot();
  restart();
  run({"SELECT", "1"});
  run({"FLUSHDB"});  // of no keys
  write_and_snapshot();
  advance_ms(86'000'000);
  write_and_snapshot();
  EXPECT_TRUE(can_restore());
  EXPECT_EQ(snapshots().size(), 2u) << "none of those in between";
  advance_ms(500'000);
  tick();
  settle();
  EXPECT_EQ(snapshots().size(), 1u);
  EXPECT_GT(node->log().wal().oldest_lsn(), before_);
  EXPECT_EQ(read_kept_moments(host.disk, options.values().data_dir).value(), KeptMoments());
}

TEST_F(KeptMomentTest, EachOfTwoFlushesCanBeUndoneForADay) {
  run({"FLUSHALL"});
  write_and_snapshot();
  advance_ms(40'000'000);
  const storage::Lsn before_second = node->log().last().lsn;
  run({"FLUSHALL"});
  write_and_snapshot();
  restart();
  advance_ms(46'000'000);
  write_and_snapshot();
  EXPECT_TRUE(can_restore());
  EXPECT_EQ(snapshots().size(), 3u);

  advance_ms(500'000);
  tick();
  settle();
  EXPECT_FALSE(can_restore());
  before_ = before_second;
  EXPECT_TRUE(can_restore());
  EXPECT_EQ(snapshots().size(), 2u);

  advance_ms(40'000'000);
  tick();
  settle();
  EXPECT_EQ(snapshots().size(), 1u);
}

TEST_F(KeptMomentTest, FlushesWithoutEndKeepADayInThreeSnapshots) {
  constexpr size_t kRounds = 12, kRoundsInADay = 4;
  std::vector<storage::Lsn> before_each;
  for (size_t round = 0; round < kRounds; ++round) {
    before_each.push_back(node->log().last().lsn);
    run({"FLUSHALL"});
    write_and_snapshot();
    before_ = before_each[round - std::min(round, kRoundsInADay)];
    EXPECT_TRUE(can_restore()) << round;
    EXPECT_LE(snapshots().size(), 4u) << round;
    advance_ms(21'000'000);
    tick();
    settle();
  }
  before_ = before_each[2];
  EXPECT_FALSE(can_restore());
}

TEST_F(KeptMomentTest, AShortageOfDiskCostsTheOlderFlushFirst) {
  host.disk.set_capacity(100 << 20);
  run({"FLUSHALL"});
  for (int round = 0; round < 3; ++round) write_and_snapshot();
  const storage::Lsn before_second = node->log().last().lsn;
  run({"FLUSHALL"});
  for (int round = 0; round < 15 && can_restore(); ++round) {
    write_and_snapshot();
    advance_ms(2000);
  }
  ASSERT_FALSE(can_restore());
  before_ = before_second;
  EXPECT_TRUE(can_restore());
}

TEST_F(KeptMomentTest, ItIsAskedForAlone) {
  EXPECT_THAT(run({"CONFIG", "SET", "maxmemory-samples", "7", "keep-lsn", "1"}),
              testing::HasSubstr("set it in a CONFIG SET without other options"));
  EXPECT_NE(options.values().maxmemory_samples, 7);
}

TEST_F(KeptMomentTest, AnOptionTurnsItOff) {
  run({"CONFIG", "SET", "keep-moments-for", "0"});
  EXPECT_THAT(keep(before_), testing::HasSubstr("keep-moments-for is 0"));
  run({"FLUSHALL"});
  write_and_snapshot();
  EXPECT_FALSE(can_restore());
}

TEST_F(KeptMomentTest, ItGivesWayLongBeforeTheDiskIsFull) {
  host.disk.set_capacity(100 << 20);
  run({"FLUSHALL"});
  int rounds = 0;
  for (; rounds < 15 && can_restore(); ++rounds) {
    write_and_snapshot();
    advance_ms(2000);
  }
  EXPECT_THAT(rounds, testing::AllOf(testing::Gt(4), testing::Lt(15)));
}

TEST_F(KeptMomentTest, AnAskedMomentOutlastsRestartsAndLaterFlushes) {
  run({"DEL", "wanted"});
  EXPECT_EQ(keep(before_), "+OK\r\n");
  EXPECT_EQ(options.values().keep_lsn, 0) << "CONFIG REWRITE would save it";
  tick();
  settle();
  restart();
  write_and_snapshot();
  run({"FLUSHALL"});
  restart();
  advance_ms(80'000'000);
  EXPECT_EQ(keep(node->log().last().lsn), "+OK\r\n");
  advance_ms(80'000'000);
  write_and_snapshot();
  EXPECT_TRUE(can_restore());
}

TEST(KeptMomentsTest, TheNewestFlushStaysAMomentOfItsOwn) {
  KeptMoments moments;
  for (uint64_t flush = 1; flush <= 5; ++flush) {
    const KeptMoment before{storage::Lsn{10 * flush}, static_cast<int64_t>(flush)};
    moments.add_flush(before, /*newest_snapshot=*/before.lsn.previous());
    EXPECT_EQ(moments.flushes.back(), before);
  }
  const std::vector<KeptMoment> expected = {
      {storage::Lsn{10}, 1}, {storage::Lsn{20}, 4}, {storage::Lsn{50}, 5}};
  EXPECT_EQ(moments.flushes, expected);
}

TEST(KeptMomentsTest, TheOldFileStaysIfTheNewOneCannotBeMade) {
  storage::SimulatedDisk disk;
  ASSERT_TRUE(disk.create_directory("data").ok());
  const KeptMoments old = {.flushes = {KeptMoment{storage::Lsn{5}, 1}}, .asked = {}};
  ASSERT_TRUE(write_kept_moments(disk, "data", old).ok());
  disk.set_fault([](storage::DiskOperation, const std::string& path) {
    return path.ends_with("-9-2") ? absl::ResourceExhaustedError("full") : absl::OkStatus();
  });
  const KeptMoments newer = {.flushes = {KeptMoment{storage::Lsn{9}, 2}}, .asked = {}};
  EXPECT_FALSE(write_kept_moments(disk, "data", newer).ok());
  EXPECT_EQ(read_kept_moments(disk, "data").value(), old);
}

TEST_F(KeptMomentTest, AMomentThatIsGoneIsRefusedAndDisplacesNothing) {
  run({"FLUSHALL"});
  write_and_snapshot();
  EXPECT_THAT(keep(snapshots().front().lsn.previous()), testing::StartsWith("-NOLSN "));
  write_and_snapshot();
  EXPECT_TRUE(can_restore());
}

}  // namespace
}  // namespace kvorum::server
