// The table that decides whether a directory has all that was acknowledged, and its end mark.
#include "storage/log/trust.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <string>

#include "absl/strings/escaping.h"
#include "storage/disk/old_formats.h"
#include "storage/log/wal_job.h"
#include "tests/support/log_driver.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::storage {
namespace {

void expect_one_right_row(const Evidence& evidence) {
  const auto matches = [&](const TrustRow& row) { return row.matches(evidence); };
  ASSERT_EQ(std::ranges::count_if(trust_rows(), matches), 1);
  const TrustRow& row = decide_trust(evidence);
  const bool unmarked = evidence.lack == Lack::kNothing && evidence.kept == Kept::kUnknown;
  const bool proven = !evidence.copied && evidence.kept <= Kept::kInCache;
  EXPECT_EQ(row.trust == Trust::kWhole,
            evidence.lack == Lack::kNothing && (evidence.member ? proven : !unmarked));
  EXPECT_EQ(row.trust == Trust::kRefused, !evidence.member && evidence.lack >= Lack::kSynced);
  EXPECT_EQ(row.trust == Trust::kWarned,
            !evidence.member && (evidence.lack == Lack::kLastWrites || unmarked));
  EXPECT_EQ(row.trust == Trust::kDamaged, evidence.member && evidence.lack == Lack::kSynced);
  EXPECT_EQ(row.reason.empty(), row.trust == Trust::kWhole);
}

TEST(TrustTableTest, EveryCombinationHasOneRowAndOnlyProofIsTrusted) {
  for (const Lack lack : {Lack::kNothing, Lack::kLastWrites, Lack::kSynced, Lack::kEverything}) {
    for (const Kept kept : {Kept::kOnDisk, Kept::kInCache, Kept::kInLostCache, Kept::kUnknown}) {
      for (const int flags : {0, 1, 2, 3}) {
        expect_one_right_row({(flags & 1) != 0, lack, (flags & 2) != 0, kept});
      }
    }
  }
}

class TrustTest : public testing::Test {
 protected:
  static constexpr char kSegment[] = "data/segment-0000000001.wal";
  static constexpr char kMark[] = "data/end-a0a1a2a3-1-1-synced";

  static WalOptions options(bool marks_end = true) {
    WalOptions result;
    result.directory = "data";
    result.marks_end = marks_end;
    result.kernel_boot = {1};
    return result;
  }
  void SetUp() override { ASSERT_TRUE(log_.start().ok()); }
  void write(int batches) {
    for (int i = 0; i < batches; ++i) {
      log_.append("record");
      ASSERT_TRUE(log_.flush().ok());
    }
  }
  void keep_frames(size_t frames) {
    disk_.set_contents(kSegment, disk_.contents(kSegment).substr(0, frames * kFrameUnitBytes));
  }
  Trust judge(bool member) {
    RecoveryOptions recovery;
    recovery.directory = "data";
    recovery.identity = *read_identity(disk_, "data");
    recovery.identity.version = version_;
    recovery.member = member;
    recovery.read_only = true;
    const auto mark = read_end_mark(disk_, "data", recovery.identity.instance, boot_);
    recovery.mark = *mark;
    const RecoveredRecords found = recover_log(disk_, recovery);
    EXPECT_TRUE(found.status.ok()) << found.status;
    has_claim_ = found.log.claim_unknown || found.log.claim != Position();
    return judge_directory({recovery.directory, recovery.identity, found.log, *mark, false, member})
        .trust;
  }
  Trust standalone() { return judge(false); }
  Trust member() { return judge(true); }
  bool member_votes() { return member() == Trust::kWhole && !has_claim_; }
  // The process is killed when half of a long record is written.
  void die_inside_write() {
    disk_.set_fault([dead = false](DiskOperation operation, const std::string& path) mutable {
      dead |= operation == DiskOperation::kWrite && path.starts_with("data/segment-");
      return dead ? absl::InternalError("killed") : absl::OkStatus();
    });
    log_.append(std::string(5000, 'x'));
    ASSERT_FALSE(log_.flush().ok());
    disk_.set_fault(nullptr);
    disk_.crash();
  }

  SimulatedDisk disk_;
  LogDriver log_{disk_, options()};
  KernelBoot boot_{1};
  uint32_t version_ = kEndMarkVersion;
  bool has_claim_ = false;
};

TEST_F(TrustTest, TheMarkHasTheDocumentedBytes) {
  log_.wal().save_hard_state({Term{7}, NodeId{5}});
  write(3);
  ASSERT_EQ(disk_.contents(kMark).size(), 112u);
  EXPECT_EQ(absl::BytesToHexString(disk_.contents(kMark).substr(0, 80)),
            "01000000000000000100000000000000"
            "01000000000000000300000000000000"
            "01000000000000000200000000000000"
            "000a000000000000"
            "070000000000000005000000000000000000000000000000");
}

TEST_F(TrustTest, AShortenedSegmentIsNoticed) {
  write(3);
  EXPECT_EQ(member(), Trust::kWhole);
  keep_frames(3);
  EXPECT_EQ(standalone(), Trust::kWarned);
  EXPECT_EQ(member(), Trust::kDoubtful);
  keep_frames(2);
  EXPECT_EQ(standalone(), Trust::kRefused);
  EXPECT_EQ(member(), Trust::kDamaged);
  keep_frames(0);
  EXPECT_EQ(standalone(), Trust::kRefused);
  EXPECT_EQ(member(), Trust::kNewInstance);
}

TEST_F(TrustTest, AWriteThatAKillHasTornCausesNoDoubtInTheSameBoot) {
  write(2);
  die_inside_write();
  EXPECT_TRUE(member_votes());
  boot_ = {2};
  EXPECT_FALSE(member_votes()) << "the mark may be old";
}

TEST_F(TrustTest, DamageToTheLastBatchAfterAKillStillCausesDoubt) {
  write(3);
  disk_.flip_bit(kSegment, 3 * kFrameUnitBytes + 100, 0);
  EXPECT_FALSE(member_votes());
}

TEST_F(TrustTest, AKillBeforeTheFirstBatchOfASegmentIsMarkedCausesNoDoubt) {
  log_.wal().set_fsync(FsyncPolicy::kNever);
  write(2);
  const std::string contents = disk_.contents("data/end-a0a1a2a3-1-1-unsynced");
  log_.truncate(Lsn{1});
  write(1);
  disk_.overwrite("data/end-a0a1a2a3-1-2-unsynced", contents);
  EXPECT_TRUE(member_votes());
  boot_ = {2};
  EXPECT_FALSE(member_votes());
  boot_ = {1};
  disk_.overwrite("data/lock", "");
  EXPECT_FALSE(member_votes()) << "a copy from that moment";
}

TEST_F(TrustTest, AfterACleanStopTheLastBatchIsRequiredToo) {
  write(3);
  ASSERT_TRUE(log_.clean_stop().ok());
  std::mt19937_64 random(1);
  disk_.power_cut(random);
  keep_frames(3);
  EXPECT_EQ(standalone(), Trust::kRefused);
}

TEST_F(TrustTest, ALostVoteIsNoticed) {
  write(1);
  log_.wal().save_hard_state({Term{2}, NodeId{3}});
  ASSERT_TRUE(log_.flush().ok());
  keep_frames(2);
  EXPECT_EQ(member(), Trust::kDoubtful);
}

TEST_F(TrustTest, TheNameAloneShowsAMissingSegmentBehindACleanStop) {
  write(1);
  ASSERT_TRUE(log_.clean_stop().ok());
  ASSERT_TRUE(log_.start().ok());
  write(1);
  disk_.overwrite("data/end-a0a1a2a3-2-2-synced", "torn");
  EXPECT_EQ(member(), Trust::kWhole);
  ASSERT_TRUE(disk_.remove("data/segment-0000000002.wal").ok());
  EXPECT_EQ(standalone(), Trust::kRefused);
  EXPECT_EQ(member(), Trust::kDamaged);
}

TEST_F(TrustTest, ThePolicyOfTheLastWritesCounts) {
  log_.wal().set_fsync(FsyncPolicy::kNever);
  write(1);
  EXPECT_EQ(member(), Trust::kWhole);
  boot_ = {2};
  EXPECT_EQ(member(), Trust::kDoubtful);
  log_.wal().set_fsync(FsyncPolicy::kAlways);
  while (auto job = log_.wal().take_job(0)) {
    job->run();
    ASSERT_TRUE(log_.wal().finish(std::move(job)).status.ok());
  }
  EXPECT_EQ(member(), Trust::kWhole);
}

TEST_F(TrustTest, AFailedWriteCausesDoubtEvenIfTheCacheStillHasEverything) {
  log_.wal().set_fsync(FsyncPolicy::kNever);
  write(1);
  EXPECT_EQ(member(), Trust::kWhole);
  disk_.set_fault([](DiskOperation operation, const std::string& path) {
    const bool fails = operation == DiskOperation::kWrite && path == kSegment;
    return fails ? absl::DataLossError("EIO") : absl::OkStatus();
  });
  log_.append("record");
  ASSERT_FALSE(log_.flush().ok());
  EXPECT_EQ(member(), Trust::kDoubtful);
}

// With everysec, the sync of an acknowledged record has failed. No write job has run since.
class TrustAfterFailedSync : public TrustTest {
 protected:
  void SetUp() override {
    TrustTest::SetUp();
    log_.wal().set_fsync(FsyncPolicy::kEverySecond);
    log_.append("record");
    ASSERT_TRUE(log_.run_job(5000).ok());
    std::unique_ptr<WriteJob> job = log_.wal().take_job(6000);
    job->run();
    ASSERT_TRUE(log_.wal().finish(std::move(job)).status.ok());
    ASSERT_EQ(member(), Trust::kWhole);
    std::unique_ptr<SyncJob> sync = log_.wal().take_sync_job();
    ASSERT_NE(sync, nullptr);
    disk_.set_fault([](DiskOperation, const std::string&) { return absl::DataLossError("EIO"); });
    sync->run();
    disk_.set_fault(nullptr);
    log_.wal().finish(std::move(sync));
  }
  bool mark_trusts_cache() {
    return (*read_end_mark(disk_, "data", test_identity().instance, boot_))->cache_kept;
  }
};

TEST_F(TrustAfterFailedSync, TheMarkRecordsItWithoutANewRecord) {
  EXPECT_TRUE(absl::IsDataLoss(log_.run_job(6000)));
  EXPECT_FALSE(mark_trusts_cache());
}

TEST_F(TrustAfterFailedSync, ACrashBeforeTheMarkRecordsItStillCausesDoubt) {
  disk_.crash();
  ASSERT_TRUE(mark_trusts_cache());
  EXPECT_EQ(member(), Trust::kDoubtful);
  EXPECT_EQ(standalone(), Trust::kWarned);
}

TEST_F(TrustTest, AChangedLockCountsAsACopyOnlyAfterACrash) {
  write(1);
  disk_.overwrite("data/lock", "");
  EXPECT_EQ(member(), Trust::kDoubtful);
  const std::string old_mark = disk_.contents(kMark);
  ASSERT_TRUE(log_.clean_stop().ok());
  EXPECT_EQ(member(), Trust::kWhole);
  disk_.set_contents(kMark, old_mark);
  EXPECT_EQ(member(), Trust::kDoubtful);
  ASSERT_TRUE(log_.start().ok());
  EXPECT_THAT(*disk_.list("data"), testing::Contains(testing::StartsWith("end-")).Times(1));
}

TEST_F(TrustTest, ANewOwnerIsNoCopyAndHidesNone) {
  write(1);
  disk_.change_owner();
  EXPECT_EQ(member(), Trust::kWhole);
  disk_.overwrite("data/lock", "");
  disk_.change_owner();
  EXPECT_EQ(member(), Trust::kDoubtful);
}

TEST_F(TrustTest, AMarkThatIsDeletedUnderTheServerComesBack) {
  write(1);
  ASSERT_TRUE(disk_.remove(kMark).ok());
  ASSERT_TRUE(log_.clean_stop().ok());
  EXPECT_EQ(member(), Trust::kWhole);
}

TEST_F(TrustTest, OnlyAnOlderVersionMayLackTheMark) {
  write(1);
  ASSERT_TRUE(disk_.remove(kMark).ok());
  EXPECT_EQ(member(), Trust::kDoubtful);
  EXPECT_EQ(standalone(), Trust::kWarned);
  version_ = kEndMarkVersion - 1;
  EXPECT_EQ(member(), Trust::kWhole);
}

TEST_F(TrustTest, AMarkFromBeforeAnOlderBuildRanIsIgnored) {
  write(3);
  log_.drop();
  disk_.overwrite("data/lock", "");
  LogDriver older(disk_, options(/*marks_end=*/false));
  ASSERT_TRUE(older.start().ok());
  older.truncate(Lsn{1});
  ASSERT_TRUE(older.flush().ok());
  version_ = kEndMarkVersion - 1;
  EXPECT_EQ(member(), Trust::kWhole);
}

TEST_F(TrustTest, APowerCutAtAnyCallLeavesADirectoryThatStarts) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 300; ++round) {
    disk_.set_fault([left = round % 100](DiskOperation operation, const std::string&) mutable {
      const bool counts = operation != DiskOperation::kRead && operation != DiskOperation::kOpen &&
                          operation != DiskOperation::kSize;
      return counts && --left < 0 ? absl::InternalError("no power") : absl::OkStatus();
    });
    for (bool running = log_.start().ok(); running; running = log_.flush().ok()) {
      log_.wal().set_fsync(random() % 2 == 0 ? FsyncPolicy::kAlways : FsyncPolicy::kNever);
      log_.append("record");
    }
    disk_.set_fault(nullptr);
    disk_.power_cut(random);
    ASSERT_NE(standalone(), Trust::kRefused) << round;
  }
}

TEST_F(TrustTest, AMarkOfAnEarlierRunProvesNothingAboutLaterRecords) {
  write(1);
  log_.drop();
  LogDriver unmarked(disk_, options(/*marks_end=*/false));
  ASSERT_TRUE(unmarked.start().ok());
  EXPECT_EQ(member(), Trust::kWhole);
  unmarked.append("record");
  ASSERT_TRUE(unmarked.flush().ok());
  EXPECT_EQ(member(), Trust::kDoubtful);
}

TEST_F(TrustTest, TwoMissingSegmentsAreNoticed) {
  for (int run = 0; run < 2; ++run) {
    ASSERT_TRUE(log_.start().ok());
    write(1);
  }
  ASSERT_TRUE(disk_.remove("data/segment-0000000002.wal").ok());
  ASSERT_TRUE(disk_.remove("data/segment-0000000003.wal").ok());
  EXPECT_EQ(standalone(), Trust::kRefused);
  EXPECT_EQ(member(), Trust::kDamaged);
}

TEST_F(TrustTest, AMarkWithoutRoomForItsContentsStopsNoWrite) {
  write(1);
  disk_.set_fault([](DiskOperation operation, const std::string& path) {
    return operation == DiskOperation::kWrite && path == kMark
               ? absl::ResourceExhaustedError("full")
               : absl::OkStatus();
  });
  write(1);
  EXPECT_EQ(disk_.contents(kMark), "");
  EXPECT_EQ(member(), Trust::kWhole);
}

TEST_F(TrustTest, TheNameAloneShowsAMissingCleanStop) {
  write(3);
  ASSERT_TRUE(log_.clean_stop().ok());
  disk_.overwrite("data/end-a0a1a2a3-1-1-stopped", "");
  EXPECT_EQ(member(), Trust::kWhole);
  keep_frames(2);
  EXPECT_EQ(standalone(), Trust::kRefused);
  EXPECT_EQ(member(), Trust::kDamaged);
}

TEST_F(TrustTest, ACopyMadeOfHardLinksIsNoticed) {
  write(1);
  ASSERT_TRUE(log_.start().ok());
  write(1);
  ASSERT_TRUE(disk_.remove("data/segment-0000000002.wal").ok());
  ASSERT_TRUE(disk_.rename("data/end-a0a1a2a3-2-2-synced", kMark).ok());
  EXPECT_EQ(member(), Trust::kDoubtful);
}

}  // namespace
}  // namespace kvorum::storage
