// The log on disks whose physical sectors are larger than a frame.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>
#include <string>

#include "storage/log/log_reader.h"
#include "storage/log/segment.h"
#include "tests/support/log_driver.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::storage {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

class WalSectorTest : public ::testing::Test {
 protected:
  static constexpr uint64_t kSector = 4096;

  WalSectorTest() {
    disk_.set_physical_sector_bytes(kSector);
    disk_.on_rewritten_sector([this](const std::string&, uint64_t) { ++rewrites_; });
  }

  void start(uint64_t sector_bytes = kSector, FsyncPolicy fsync = FsyncPolicy::kAlways) {
    log_.reset();
    disk_.crash();
    WalOptions options;
    options.directory = "data";
    options.sector_bytes = sector_bytes;
    options.fsync = fsync;
    log_ = std::make_unique<LogDriver>(disk_, options);
    const absl::Status status = log_->start();
    ASSERT_TRUE(status.ok()) << status;
  }

  void write(int count, uint64_t now_ms = 0) {
    for (int i = 0; i < count; ++i) {
      log_->append("a small record");
      ASSERT_TRUE(log_->flush(now_ms).ok());
    }
  }

  static std::string path(uint64_t segment) { return "data/" + segment_file_name(segment); }
  uint64_t size() const { return disk_.contents(path(1)).size(); }
  const RecoveredRecords& recovered() const { return log_->recovered(); }

  void overwrite_last_sector(char with, uint64_t segment = 1) {
    std::string contents = disk_.contents(path(segment));
    contents.resize((contents.size() - 1) / kSector * kSector);
    disk_.set_contents(path(segment), contents + std::string(kSector, with));
  }

  SimulatedDisk disk_;
  std::unique_ptr<LogDriver> log_;
  int rewrites_ = 0;
};

// Otherwise the kernel would read the rest of it from the disk, unless it has that in its cache.
TEST_F(WalSectorTest, TheFirstWriteToASectorOfASpareFillsIt) {
  start();
  disk_.set_contents("data/" + spare_file_name(9), std::string(4 * kSector, 'x'));
  start(kSector, FsyncPolicy::kNever);
  for (const uint64_t sector : {1, 2}) {
    write(1);
    const uint64_t rest = kSector - kFrameUnitBytes;
    EXPECT_EQ(disk_.contents(path(2)).substr((sector + 1) * kSector - rest, rest + 1),
              std::string(rest, '\0') + 'x');
    write(static_cast<int>(rest / kFrameUnitBytes));
  }
  ASSERT_TRUE(log_->clean_stop().ok());
  start();
  EXPECT_EQ(recovered().payloads.size(), 2 * kSector / kFrameUnitBytes);
}

TEST_F(WalSectorTest, APowerCutDuringAWriteLosesNoEarlierOne) {
  for (const uint64_t padded_to : {uint64_t{512}, kSector}) {
    int losses = 0;
    for (uint64_t seed = 0; seed < 40; ++seed) {
      SimulatedDisk disk;
      disk.set_physical_sector_bytes(kSector);
      WalOptions options;
      options.directory = "data";
      options.sector_bytes = padded_to;
      LogDriver log(disk, options);
      ASSERT_TRUE(log.start().ok());
      for (int i = 1; i <= 28; ++i) {
        if (i == 28) {
          disk.set_fault([](DiskOperation operation, const std::string&) {
            return operation == DiskOperation::kSync ? absl::InternalError("") : absl::OkStatus();
          });
        }
        log.append("increment");
        ASSERT_EQ(log.flush().ok(), i < 28);
      }
      disk.set_fault(nullptr);
      std::mt19937_64 random(seed);
      disk.power_cut(random);
      ASSERT_TRUE(log.start().ok());
      if (log.recovered().payloads.size() < 27) ++losses;
    }
    EXPECT_EQ(losses > 0, padded_to < kSector) << losses << " losses with " << padded_to;
  }
}

TEST_F(WalSectorTest, ASyncedBatchIsOneWriteOfWholeSectors) {
  start();
  EXPECT_EQ(size(), kSector);
  const uint64_t writes = disk_.calls(DiskOperation::kWrite);
  log_->wal().save_hard_state({Term{2}, NodeId{1}});
  write(3);
  EXPECT_EQ(size(), 4 * kSector);
  EXPECT_EQ(disk_.calls(DiskOperation::kWrite), writes + 3);
  EXPECT_EQ(log_->wal().appended_bytes(), 3 * kSector) << "plans for the disk's room count padding";
  EXPECT_EQ(rewrites_, 0);
}

TEST_F(WalSectorTest, UnsyncedBatchesShareASectorUntilTheirSync) {
  start(kSector, FsyncPolicy::kEverySecond);
  write(3);
  EXPECT_EQ(size(), kSector + 3 * kFrameUnitBytes);
  ASSERT_TRUE(log_->run_job(1000).ok());
  EXPECT_EQ(size(), 2 * kSector);
  write(1, 1000);
  ASSERT_TRUE(log_->clean_stop(1000).ok());
  start();
  EXPECT_EQ(recovered().payloads.size(), 4u);
  EXPECT_TRUE(recovered().log.clean_stop);
  EXPECT_EQ(rewrites_, 0);
}

TEST_F(WalSectorTest, ASyncInsideASectorOnAFullDiskEndsTheSegment) {
  start(kSector, FsyncPolicy::kNever);
  write(1);
  disk_.set_capacity(disk_.used_bytes());
  log_->append("refused");
  ASSERT_TRUE(absl::IsResourceExhausted(log_->flush()));
  disk_.set_capacity(UINT64_MAX);
  write(1);
  EXPECT_EQ(log_->wal().stats().segments, 2u);
  EXPECT_EQ(rewrites_, 0);
  start();
  EXPECT_EQ(recovered().payloads.size(), 2u);
}

TEST_F(WalSectorTest, AStartWhosePaddingFindsNoRoomIsTakenBack) {
  start();
  disk_.set_capacity(disk_.used_bytes() + 3 * kFrameUnitBytes);
  start();
  EXPECT_FALSE(log_->wal().begun());
  EXPECT_EQ(disk_.contents(path(2)), "");
}

TEST_F(WalSectorTest, TheSizeMayChangeBetweenStarts) {
  size_t written = 0;
  for (const uint64_t sector : {512, 4096, 65536, 512, 8192}) {
    start(sector);
    ASSERT_EQ(recovered().payloads.size(), written);
    write(5);
    written += 5;
  }
  LogReader reader(disk_, log_->wal().plan(Lsn{3}), Lsn{3});
  LogReader::Slice slice;
  ASSERT_TRUE(reader.read_some(1 << 20, slice).value_or(false));
  EXPECT_EQ(slice.last.lsn, Lsn{written});
}

TEST_F(WalSectorTest, ADestroyedLastWriteIsNotCalledUnsynced) {
  start();
  write(28);
  overwrite_last_sector('x');
  start();
  EXPECT_EQ(recovered().payloads.size(), 27u);
  EXPECT_TRUE(recovered().log.claim_unknown);
  EXPECT_THAT(recovered().messages,
              ElementsAre(AllOf(HasSubstr("torn tail"), HasSubstr("ends with lsn 27"),
                                HasSubstr("synced and acknowledged is not known"))));
}

TEST_F(WalSectorTest, ZerosBehindAPaddedLogAreItsEnd) {
  start();
  write(8);
  disk_.set_contents(path(1), disk_.contents(path(1)) + std::string(kSector, '\0'));
  start();
  EXPECT_FALSE(recovered().log.claim_unknown);
  EXPECT_THAT(recovered().messages, IsEmpty());
}

TEST_F(WalSectorTest, AnErasedSectorOfAnUnpaddedLogIsReportedAndDoubted) {
  start(512);
  write(28);
  overwrite_last_sector('\0');
  start();
  EXPECT_EQ(recovered().payloads.size(), 23u);
  EXPECT_TRUE(recovered().log.claim_unknown);
  EXPECT_THAT(recovered().messages, ElementsAre(HasSubstr("may have held several writes")));
}

TEST_F(WalSectorTest, AnUnpaddedLogThatEndsInsideASectorIsWhole) {
  start(512);
  write(28);
  disk_.set_contents(path(1), disk_.contents(path(1)) + std::string(kSector, '\0'));
  start();
  EXPECT_EQ(recovered().payloads.size(), 28u);
  EXPECT_FALSE(recovered().log.claim_unknown);
}

TEST_F(WalSectorTest, AnErasedFirstSectorOfAnUnpaddedLogIsReportedAndDoubted) {
  start(512);
  write(3);
  start(512);
  write(3);
  overwrite_last_sector('\0', 2);
  start();
  EXPECT_EQ(recovered().payloads.size(), 3u);
  EXPECT_TRUE(recovered().log.claim_unknown);
  EXPECT_THAT(recovered().messages, ElementsAre(HasSubstr("no valid start")));
}

}  // namespace
}  // namespace kvorum::storage
