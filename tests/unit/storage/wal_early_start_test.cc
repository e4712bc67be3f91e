// Segments that begin before the last one is synced.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <random>
#include <string>

#include "storage/disk/cluster_version.h"
#include "storage/log/segment.h"
#include "storage/log/segment_files.h"
#include "storage/log/trust.h"
#include "storage/log/wal_job.h"
#include "tests/support/log_driver.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::storage {
namespace {

class EarlyLog {
 public:
  static constexpr KernelBoot kBoot = {1}, kNextBoot = {2};

  explicit EarlyLog(FsyncPolicy policy = FsyncPolicy::kEverySecond, bool begins_early = true)
      : log(disk, {.directory = "data",
                   .segment_bytes = 8 * kFrameUnitBytes,
                   .fsync = policy,
                   .marks_end = true,
                   .begins_early = begins_early,
                   .kernel_boot = kBoot,
                   .prepare = nullptr,
                   .log = nullptr}) {
    EXPECT_TRUE(log.start().ok());
    write();  // which renames the end mark
  }

  // One write job. Returns how often it has waited for the disk.
  uint64_t write() {
    log.append("record");
    const uint64_t before = syncs();
    std::unique_ptr<WriteJob> job = log.wal().take_job(0);
    job->run();
    EXPECT_TRUE(log.wal().finish(std::move(job)).status.ok());
    return syncs() - before;
  }
  void sync_beside() {
    if (std::unique_ptr<SyncJob> sync = log.wal().take_sync_job()) {
      sync->run();
      log.wal().finish(std::move(sync));
    }
  }
  void begin_second_segment() {
    while (log.wal().stats().segments < 2) write();
  }

  struct Found {
    RecoveredRecords records;
    TrustVerdict verdict;
  };
  Found recover(bool member, const KernelBoot& boot) {
    RecoveryOptions options;
    options.directory = "data";
    options.identity = *read_identity(disk, "data");
    options.identity.version = kOldestRunningVersion;
    options.member = member;
    options.read_only = true;
    options.mark = *read_end_mark(disk, "data", options.identity.instance, boot);
    const RecoveredRecords records = recover_log(disk, options);
    EXPECT_TRUE(records.status.ok()) << records.status;
    return {records, judge_directory({options.directory, options.identity, records.log,
                                      options.mark, false, member})};
  }

  SimulatedDisk disk;
  LogDriver log;

 private:
  uint64_t syncs() const {
    return disk.calls(DiskOperation::kSync) + disk.calls(DiskOperation::kSyncDirectory);
  }
};

std::string path_of(uint64_t segment) { return join_path("data", segment_file_name(segment)); }

TEST(WalEarlyStartTest, NoWriteWaitsForASync) {
  EarlyLog early;
  for (int i = 0; i < 50; ++i) {
    EXPECT_EQ(early.write(), 0u) << i;
    early.sync_beside();
  }
  EXPECT_GT(early.log.wal().stats().segments, 5u);
}

TEST(WalEarlyStartTest, WritesWaitIfTheLastStartIsStillUnsynced) {
  EarlyLog early;
  early.begin_second_segment();
  while (early.log.wal().stats().segments < 3) early.write();
  EXPECT_FALSE(early.disk.has_unsynced(path_of(1)));
  EXPECT_FALSE(early.disk.has_unsynced(path_of(2)));
}

TEST(WalEarlyStartTest, AnOlderFormatHasNone) {
  EarlyLog early(FsyncPolicy::kEverySecond, /*begins_early=*/false);
  early.begin_second_segment();
  EXPECT_FALSE(early.disk.has_unsynced(path_of(1)));
}

TEST(WalEarlyStartTest, WithNeverAPowerCutLosesAtMostOneSegment) {
  EarlyLog early(FsyncPolicy::kNever);
  early.begin_second_segment();
  EXPECT_FALSE(early.disk.has_unsynced(path_of(1)));
}

TEST(WalEarlyStartTest, ACrashOfTheProcessLosesNothing) {
  for (int writes = 0; writes < 20; ++writes) {
    EarlyLog early;
    for (int i = 0; i < writes; ++i, early.sync_beside()) early.write();
    const Position written = early.log.wal().written();
    early.disk.crash();
    const auto [records, verdict] = early.recover(/*member=*/true, EarlyLog::kBoot);
    EXPECT_EQ(records.log.last, written);
    EXPECT_FALSE(records.log.claim_unknown);
    EXPECT_EQ(verdict.trust, Trust::kWhole) << writes;

    ASSERT_TRUE(early.log.start().ok());
    std::mt19937_64 random(1);
    early.disk.power_cut(random);
    EXPECT_EQ(early.recover(false, EarlyLog::kNextBoot).records.log.last, written) << writes;
  }
}

TEST(WalEarlyStartTest, APowerCutLosesOnlyUnsyncedRecordsAndNeedsNoOperator) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 2000; ++round) {
    EarlyLog early;
    for (uint64_t writes = random() % 25; writes > 0; --writes) {
      early.write();
      if (random() % 2 == 0) early.sync_beside();
    }
    const Position synced = early.log.wal().synced();
    early.disk.power_cut(random);
    const auto [records, verdict] = early.recover(/*member=*/false, EarlyLog::kNextBoot);
    ASSERT_GE(records.log.last, synced) << round;
    ASSERT_NE(verdict.trust, Trust::kRefused) << round;
    ASSERT_FALSE(verdict.copied) << round;
    ASSERT_EQ(early.recover(/*member=*/true, EarlyLog::kNextBoot).verdict.trust, Trust::kDoubtful);
    ASSERT_TRUE(early.log.start().ok()) << round;
  }
}

TEST(WalEarlyStartTest, AWriteThatACrashHasTornCausesNoDoubt) {
  EarlyLog early;
  early.begin_second_segment();
  early.disk.set_fault([](DiskOperation operation, const std::string&) {
    return operation == DiskOperation::kWrite ? absl::InternalError("killed") : absl::OkStatus();
  });
  const std::string mark = "data/end-a0a1a2a3-1-1-unsynced", contents = early.disk.contents(mark);
  early.log.append(std::string(2000, 'x'));
  ASSERT_FALSE(early.log.flush().ok());
  early.disk.set_fault(nullptr);
  early.disk.crash();
  early.disk.overwrite(mark, contents);  // a killed process does not mark its failure
  const auto [records, verdict] = early.recover(/*member=*/true, EarlyLog::kBoot);
  EXPECT_EQ(records.log.torn_segment, 2u);
  EXPECT_EQ(records.log.claim, Position());
  EXPECT_FALSE(records.log.claim_unknown);
}

TEST(WalEarlyStartTest, TheMarkNoticesALostWriteBeforeItIsRenamed) {
  EarlyLog early;
  early.begin_second_segment();
  early.disk.crash();
  early.disk.set_contents(path_of(2), early.disk.contents(path_of(2)).substr(0, kFrameUnitBytes));
  EXPECT_EQ(early.recover(/*member=*/false, EarlyLog::kBoot).verdict.trust, Trust::kWarned);
}

TEST(WalEarlyStartTest, AllIsSyncedIfTheMarksRenameFindsTheDiskFull) {
  EarlyLog early;
  early.begin_second_segment();
  early.write();
  std::unique_ptr<SyncJob> sync = early.log.wal().take_sync_job();
  sync->run();
  early.write();
  early.log.wal().finish(std::move(sync));
  early.disk.set_fault([](DiskOperation operation, const std::string&) {
    return operation == DiskOperation::kRename ? absl::ResourceExhaustedError("full")
                                               : absl::OkStatus();
  });
  ASSERT_TRUE(absl::IsResourceExhausted(early.log.run_job()));
  EXPECT_EQ(early.log.wal().synced(), early.log.wal().written());
  EXPECT_FALSE(early.disk.has_unsynced(path_of(2)));
}

TEST(WalEarlyStartTest, RecordsBehindALostEndDoNotCount) {
  EarlyLog early;
  early.begin_second_segment();
  early.disk.crash();
  early.disk.drop_unsynced(path_of(1));
  const auto [records, verdict] = early.recover(/*member=*/true, EarlyLog::kBoot);
  EXPECT_EQ(records.log.last, Position());
  EXPECT_EQ(verdict.trust, Trust::kDoubtful);
  EXPECT_THAT(records.messages, testing::Contains(testing::HasSubstr("is set aside, as")));
  ASSERT_TRUE(early.log.start().ok());
  EXPECT_TRUE(early.disk.exists(join_path("data", damaged_file_name(2))));
}

TEST(WalEarlyStartTest, DamageBeforeASyncedStartIsNoPowerCut) {
  EarlyLog early;
  early.begin_second_segment();
  early.log.wal().save_hard_state({Term{7}, NodeId{2}});
  early.write();
  early.disk.crash();
  early.disk.flip_bit(path_of(1), early.disk.contents(path_of(1)).size() - 1, 0);
  EXPECT_TRUE(absl::IsDataLoss(early.log.start()));
}

TEST(WalEarlyStartTest, TheLastSyncedSegmentIsNotRetired) {
  EarlyLog early;
  early.log.wal().save_hard_state({Term{1}, NodeId{1}});
  ASSERT_TRUE(early.log.flush().ok());
  const Lsn cut = early.log.wal().synced().lsn;
  early.log.append(std::string(3000, 'x'));
  early.begin_second_segment();
  EXPECT_EQ(early.log.wal().retire_before(cut.next()), nullptr);
}

}  // namespace
}  // namespace kvorum::storage
