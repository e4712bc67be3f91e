// How a segment's file grows ahead of the frames in it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "storage/log/wal.h"
#include "storage/log/wal_job.h"
#include "tests/support/log_driver.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::storage {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr uint64_t kGrownBytes = 64 * 512;
constexpr uint64_t kGrowBytes = 8 * 512;
constexpr char kFirstSegment[] = "data/segment-0000000001.wal";
constexpr char kSecondSegment[] = "data/segment-0000000002.wal";

class WalGrowthTest : public ::testing::Test {
 protected:
  void start(FsyncPolicy fsync = FsyncPolicy::kAlways, uint64_t segment_bytes = kGrownBytes,
             uint64_t grow_bytes = kGrowBytes) {
    WalOptions options;
    options.directory = "data";
    options.fsync = fsync;
    options.segment_bytes = segment_bytes;
    options.grow_bytes = grow_bytes;
    options.monotonic_us = clock_;
    log_ = std::make_unique<LogDriver>(disk_, options);
    ASSERT_TRUE(log_->start().ok());
  }
  // A frame of one sector.
  absl::Status write(const std::string& payload) {
    log_->append(payload);
    return log_->run_job();
  }
  uint64_t file_bytes(const std::string& path) const { return disk_.contents(path).size(); }

  uint64_t (*clock_)() = nullptr;
  SimulatedDisk disk_;
  std::unique_ptr<LogDriver> log_;
};

TEST_F(WalGrowthTest, AFileGrowsByManyFramesAtATime) {
  start();
  EXPECT_EQ(file_bytes(kFirstSegment), 512 + kGrowBytes) << "with its start";
  for (int i = 0; i < 8; ++i) ASSERT_TRUE(write("a").ok());
  EXPECT_EQ(file_bytes(kFirstSegment), 512 + kGrowBytes) << "there was room";
  ASSERT_TRUE(write("a").ok());
  EXPECT_EQ(file_bytes(kFirstSegment), 10 * 512 + kGrowBytes);
}

TEST_F(WalGrowthTest, LongerFramesMakeItGrowFurther) {
  start(FsyncPolicy::kAlways, 64 << 20, 1 << 20);
  const auto ahead = [&] { return file_bytes(kFirstSegment) - log_->wal().stats().current_bytes; };
  EXPECT_EQ(ahead(), 128u << 10);
  for (int i = 0; i < 9; ++i) ASSERT_TRUE(write(std::string(16'000, 'a')).ok());
  EXPECT_EQ(ahead(), 32u * 16'384);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(write(std::string(200'000, 'a')).ok());
  EXPECT_EQ(ahead(), 1u << 20);
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(write(std::string(300'000, 'a')).ok());
  EXPECT_EQ(ahead(), 0u) << "zeros do not pay for writes this long";
  EXPECT_THAT(disk_.written_back(), IsEmpty()) << "all is synced";
}

TEST_F(WalGrowthTest, QuickSyncsMakeItGrowInShortSteps) {
  static uint64_t now_us = 0, sync_us = 0;
  clock_ = [] { return now_us += sync_us; };
  start(FsyncPolicy::kAlways, 64 << 20, 1 << 20);
  const auto next_step = [&] {
    const uint64_t before = file_bytes(kFirstSegment);
    while (file_bytes(kFirstSegment) == before && write("a").ok()) {
    }
    return file_bytes(kFirstSegment) - log_->wal().stats().current_bytes;
  };
  sync_us = 200;
  EXPECT_EQ(next_step(), 16u * 512);
  sync_us = 2000;
  EXPECT_EQ(next_step(), 256u * 512);
}

TEST_F(WalGrowthTest, WithoutSyncsWholePiecesAreWrittenBackAndNoZeros) {
  start(FsyncPolicy::kNever, 64 << 20, 1 << 20);
  const uint64_t syncs = disk_.calls(DiskOperation::kSync);
  for (int i = 0; i < 25; ++i) ASSERT_TRUE(write(std::string(100'000, 'a')).ok());
  EXPECT_EQ(file_bytes(kFirstSegment), log_->wal().stats().current_bytes);
  EXPECT_THAT(disk_.written_back(),
              ElementsAre(::testing::Pair(512, 1 << 20), ::testing::Pair(1 << 20, 2 << 20)));
  EXPECT_EQ(disk_.calls(DiskOperation::kSync), syncs);
  EXPECT_EQ(log_->wal().synced().lsn, Lsn{0}) << "that promises nothing";
}

TEST_F(WalGrowthTest, GrowthIsSyncedWithTheFrameThatCausedIt) {
  start();
  for (int i = 0; i < 8; ++i) ASSERT_TRUE(write("a").ok());
  const uint64_t syncs = disk_.calls(DiskOperation::kSync);
  ASSERT_TRUE(write("a").ok());
  EXPECT_EQ(disk_.calls(DiskOperation::kSync), syncs + 1);
}

TEST_F(WalGrowthTest, NoFileGrowsAheadBeyondASegment) {
  start();
  while (!disk_.exists(kSecondSegment)) ASSERT_TRUE(write("a").ok());
  EXPECT_EQ(file_bytes(kFirstSegment), kGrownBytes);
}

TEST_F(WalGrowthTest, TheZerosAreNoPartOfTheLog) {
  start();
  ASSERT_TRUE(write("a").ok());
  ASSERT_TRUE(write("b").ok());
  EXPECT_EQ(log_->wal().stats().current_bytes, 3u * 512);
  log_.reset();
  disk_.crash();
  start();
  EXPECT_THAT(log_->recovered().payloads, ElementsAre("a", "b"));
  EXPECT_THAT(log_->recovered().messages, IsEmpty()) << "nothing is unusual about them";
}

TEST_F(WalGrowthTest, ARecycledFileIsLargeEnough) {
  start();
  while (!disk_.exists(kSecondSegment)) ASSERT_TRUE(write("a").ok());
  ASSERT_TRUE(log_->retire_before(log_->wal().synced().lsn.next()).ok());
  const uint64_t used = disk_.used_bytes();
  const std::string third = "data/segment-0000000003.wal";
  while (!disk_.exists(third)) ASSERT_TRUE(write("a").ok());
  EXPECT_EQ(file_bytes(third), kGrownBytes);
  EXPECT_LE(disk_.used_bytes(), used + kGrownBytes) << "the second one grew, nothing else";
}

// The room that is left is for frames, not for zeros.
TEST_F(WalGrowthTest, ADiskWithNoRoomToGrowAheadTakesFrames) {
  start();
  for (int i = 0; i < 8; ++i) ASSERT_TRUE(write("a").ok());
  disk_.set_capacity(disk_.used_bytes() + 3 * 512);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(write("b").ok()) << i;
  EXPECT_TRUE(absl::IsResourceExhausted(write("c")));
}

TEST_F(WalGrowthTest, AnyOtherErrorWhileGrowingFailsTheWrite) {
  start();
  for (int i = 0; i < 8; ++i) ASSERT_TRUE(write("a").ok());
  int writes = 0;
  disk_.set_fault([&](DiskOperation operation, const std::string&) {
    if (operation != DiskOperation::kWrite || ++writes != 2) return absl::OkStatus();
    return absl::DataLossError("bad");
  });
  EXPECT_TRUE(absl::IsDataLoss(write("b")));
  EXPECT_EQ(writes, 2) << "the frame, then the zeros";
}

}  // namespace
}  // namespace kvorum::storage
