// Segments that no snapshot needs become spares, or are removed.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "storage/log/log_plan.h"
#include "storage/log/segment_files.h"
#include "storage/log/wal.h"
#include "tests/support/log_driver.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::storage {
namespace {

class WalRetirementTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kSegmentBytes = 16 * kFrameUnitBytes;

  void SetUp() override { start({}); }
  void start(Position cut) {
    WalOptions options;
    options.directory = "data";
    options.segment_bytes = kSegmentBytes;
    log_ = std::make_unique<LogDriver>(disk_, options);
    ASSERT_TRUE(log_->start(cut).ok());
  }
  void restart(Position cut) {
    log_.reset();
    disk_.crash();
    start(cut);
  }
  void fill(int records) {
    for (int i = 0; i < records; ++i) {
      log_->append("record");
      ASSERT_TRUE(log_->flush().ok());
    }
  }
  Wal& wal() { return log_->wal(); }

  SimulatedDisk disk_;
  std::unique_ptr<LogDriver> log_;
};

TEST_F(WalRetirementTest, RetirementFreesWhatNoSnapshotNeeds) {
  fill(100);
  const WalStats before = wal().stats();
  ASSERT_GT(before.segments, 4u);
  ASSERT_TRUE(log_->retire_before(Lsn{1}).ok());
  EXPECT_EQ(wal().stats().segments, before.segments);
  ASSERT_TRUE(log_->retire_before(Lsn{101}).ok());
  const WalStats after = wal().stats();
  EXPECT_EQ(after.segments, 1u);
  EXPECT_EQ(after.spares, 2u);
  EXPECT_LT(after.current_bytes, before.current_bytes);
  EXPECT_EQ(after.base_bytes, after.current_bytes);
  EXPECT_GT(wal().oldest_lsn(), Lsn{1});
}

TEST_F(WalRetirementTest, ReadersAreNotOfferedWhatIsBeingRetired) {
  fill(100);
  std::unique_ptr<RetireJob> job = wal().retire_before(Lsn{101});
  const Lsn meanwhile = wal().oldest_lsn();
  EXPECT_TRUE(wal().plan(Lsn{1}).segments.empty());
  job->run();
  ASSERT_TRUE(wal().finish(std::move(job)).ok());
  EXPECT_EQ(wal().oldest_lsn(), meanwhile);
}

TEST_F(WalRetirementTest, ASegmentIsKeptWhileOneOfItsRecordsIsNeeded) {
  fill(100);
  for (uint64_t lsn = 1; lsn <= 101; ++lsn) {
    ASSERT_TRUE(log_->retire_before(Lsn{lsn}).ok());
    ASSERT_LE(wal().oldest_lsn(), Lsn{lsn});
  }
}

TEST_F(WalRetirementTest, RetiredSegmentsAreOverwrittenNotGrown) {
  fill(45);
  ASSERT_TRUE(log_->retire_before(wal().last().lsn.next()).ok());
  ASSERT_EQ(wal().stats().spares, 2u);
  const uint64_t creates = disk_.calls(DiskOperation::kCreate);
  fill(25);
  EXPECT_EQ(wal().stats().spares, 0u);
  EXPECT_EQ(disk_.calls(DiskOperation::kCreate), creates);
  const Position cut{Term{1}, wal().oldest_lsn().previous()};
  restart(cut);
  EXPECT_EQ(log_->recovered().log.last.lsn, Lsn{70});
  EXPECT_EQ(log_->recovered().payloads.size(), 70 - cut.lsn.value());
}

TEST_F(WalRetirementTest, SparesAreFoundAgainAfterARestart) {
  fill(60);
  ASSERT_TRUE(log_->retire_before(Lsn{61}).ok());
  ASSERT_EQ(wal().stats().spares, 2u);
  const Position cut = wal().written();
  restart(cut);
  EXPECT_EQ(wal().stats().spares, 1u) << "one became the new segment";
}

TEST_F(WalRetirementTest, RetentionKeepsBytes) {
  fill(100);
  wal().set_retention(2 * kSegmentBytes - 512);
  const uint64_t segments = wal().stats().segments;
  ASSERT_TRUE(log_->retire_before(Lsn{101}).ok());
  EXPECT_EQ(wal().stats().segments, 3u) << "two that are kept, and the one being written";
  EXPECT_GT(segments, 3u);
}

TEST_F(WalRetirementTest, AFailedRetirementIsTriedAgain) {
  fill(100);
  int removals = 0;
  disk_.set_fault([&removals](DiskOperation operation, const std::string&) {
    if (operation == DiskOperation::kRemove && ++removals == 2) return absl::DataLossError("bad");
    return absl::OkStatus();
  });
  EXPECT_FALSE(log_->retire_before(Lsn{101}).ok());
  disk_.set_fault(nullptr);
  EXPECT_TRUE(log_->retire_before(Lsn{101}).ok());
  EXPECT_EQ(wal().stats().segments, 1u);
  fill(100);
}

}  // namespace
}  // namespace kvorum::storage
