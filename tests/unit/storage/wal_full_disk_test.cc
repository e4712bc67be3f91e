// A log on a disk that other programs have filled: it goes on in the blocks that it has, and a
// start needs no new ones.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "storage/log/segment.h"
#include "storage/log/wal_job.h"
#include "tests/support/log_driver.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::storage {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr uint64_t kSmallSegmentBytes = 64 * 512;

class WalFullDiskTest : public ::testing::Test {
 protected:
  absl::Status start() {
    log_.reset();
    disk_.crash();
    WalOptions options;
    options.directory = "data";
    options.segment_bytes = kSmallSegmentBytes;
    options.max_spares = 4;
    options.held_spares = 2;
    options.log = [this](std::string_view message) { messages_.emplace_back(message); };
    log_ = std::make_unique<LogDriver>(disk_, options);
    return log_->start(cut_, cut_hlc_);
  }
  absl::Status write(const std::string& payload) {
    log_->append(payload);
    return log_->flush();
  }
  // Writes several segments and retires all but the last, as after a snapshot.
  void make_spares() {
    while (wal().stats().segments < 7) ASSERT_TRUE(write("old").ok());
    cut_ = wal().last();
    cut_hlc_ = log_->hlc_of(cut_.lsn);
    ASSERT_TRUE(log_->retire_before(cut_.lsn.next()).ok());
    ASSERT_EQ(wal().stats().spares, 4u);
  }
  std::string newest_segment() {
    std::string newest;
    const auto names = disk_.list("data");
    for (const std::string& name : *names) {
      if (parse_segment_file_name(name).has_value()) newest = join_path("data", name);
    }
    return newest;
  }
  void fill_disk() { disk_.set_capacity(disk_.used_bytes()); }
  Wal& wal() { return log_->wal(); }

  SimulatedDisk disk_;
  Position cut_;
  Hlc cut_hlc_{0};
  std::unique_ptr<LogDriver> log_;
  std::vector<std::string> messages_;
};

TEST_F(WalFullDiskTest, TwoSparesAreHeldForAFullDisk) {
  ASSERT_EQ(start(), absl::OkStatus());
  make_spares();
  const uint64_t segments = wal().stats().segments;
  while (wal().stats().segments < segments + 4) ASSERT_TRUE(write("new").ok());
  EXPECT_EQ(wal().stats().spares, 2u);
}

TEST_F(WalFullDiskTest, TheLogGoesOnInItsOwnSegmentsAndSpares) {
  ASSERT_EQ(start(), absl::OkStatus());
  make_spares();
  fill_disk();
  const Lsn before = wal().last().lsn;
  absl::Status status;
  while ((status = write("new")).ok()) {
  }
  EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
  // Each frame has a sector, each segment's start one more.
  EXPECT_GE(wal().last().lsn.value() - before.value(), 4u * 63);
  const Lsn last = wal().last().lsn;
  ASSERT_EQ(start(), absl::OkStatus());
  EXPECT_EQ(wal().last().lsn, last);
  EXPECT_THAT(log_->recovered().messages, IsEmpty());
}

TEST_F(WalFullDiskTest, ARecordTooLongForTheRestOfASegmentGoesIntoASpare) {
  ASSERT_EQ(start(), absl::OkStatus());
  make_spares();
  while (wal().stats().held_bytes % kSmallSegmentBytes != 4 * 512) ASSERT_TRUE(write("new").ok());
  fill_disk();
  const std::string long_one(8 * 512, 'x');
  EXPECT_TRUE(write(long_one).ok());
  EXPECT_TRUE(write("next").ok());
  ASSERT_EQ(start(), absl::OkStatus());
  const std::vector<std::string>& payloads = log_->recovered().payloads;
  ASSERT_GE(payloads.size(), 2u);
  EXPECT_EQ(payloads[payloads.size() - 2], long_one);
  EXPECT_EQ(payloads.back(), "next");
}

// Otherwise the log would give blocks away, to the program that has filled the disk.
TEST_F(WalFullDiskTest, ARecordThatFitsNowhereGivesNoBlocksAway) {
  ASSERT_EQ(start(), absl::OkStatus());
  make_spares();
  fill_disk();
  const uint64_t used = disk_.used_bytes();
  for (int i = 0; i < 5; ++i) {
    EXPECT_TRUE(absl::IsResourceExhausted(write(std::string(2 * kSmallSegmentBytes, 'x'))));
  }
  EXPECT_EQ(disk_.used_bytes(), used);
  EXPECT_TRUE(write("small").ok());
  ASSERT_EQ(start(), absl::OkStatus());
  EXPECT_EQ(log_->recovered().payloads.back(), "small");
}

// The record begins a segment and finds no room there, and then the start of the spare finds none.
TEST_F(WalFullDiskTest, TheSegmentInUseOutlastsARetirementWhicheverWriteHasFoundNoRoom) {
  ASSERT_EQ(start(), absl::OkStatus());
  for (int good_writes = 0; good_writes < 6; ++good_writes) {
    SCOPED_TRACE(good_writes);
    make_spares();
    int writes = 0;
    disk_.set_fault([&](DiskOperation operation, const std::string& /*path*/) {
      const bool fails = operation == DiskOperation::kWrite && writes++ >= good_writes;
      return fails ? absl::ResourceExhaustedError("no room") : absl::OkStatus();
    });
    const absl::Status status = write(std::string(kSmallSegmentBytes - 1024, 'x'));
    ASSERT_TRUE(status.ok() || absl::IsResourceExhausted(status)) << status;
    disk_.set_fault(nullptr);
    ASSERT_TRUE(write("in the snapshot").ok());
    cut_ = wal().last();
    cut_hlc_ = log_->hlc_of(cut_.lsn);
    ASSERT_TRUE(write("acknowledged").ok());
    ASSERT_TRUE(log_->retire_before(cut_.lsn.next()).ok());
    ASSERT_EQ(start(), absl::OkStatus());
    EXPECT_THAT(log_->recovered().payloads, Contains("acknowledged"));
  }
}

TEST_F(WalFullDiskTest, AStartUsesASpare) {
  ASSERT_EQ(start(), absl::OkStatus());
  make_spares();
  fill_disk();
  for (uint64_t boot = 2; boot < 5; ++boot) {
    ASSERT_EQ(start(), absl::OkStatus());
    ASSERT_TRUE(wal().begun());
    EXPECT_EQ(log_->identity().boot, boot);
    ASSERT_TRUE(write("again").ok());
  }
}

TEST_F(WalFullDiskTest, AStartWithoutRoomReadsTheLogAndBeginsASegmentLater) {
  ASSERT_EQ(start(), absl::OkStatus());
  ASSERT_TRUE(write("a").ok());
  fill_disk();
  for (int i = 0; i < 3; ++i) {
    ASSERT_EQ(start(), absl::OkStatus());
    EXPECT_FALSE(wal().begun());
    EXPECT_THAT(log_->recovered().payloads, ElementsAre("a"));
    EXPECT_EQ(wal().synced().lsn, Lsn{1});
    EXPECT_EQ(wal().oldest_lsn(), Lsn{1});
    EXPECT_TRUE(absl::IsResourceExhausted(write("b")));
  }
  disk_.set_capacity(UINT64_MAX);
  EXPECT_TRUE(write("c").ok());
  EXPECT_TRUE(wal().begun());
  ASSERT_EQ(start(), absl::OkStatus());
  EXPECT_THAT(log_->recovered().payloads, ElementsAre("a", "c"));
}

// A boot counter that is not on disk may be used by the next process too.
TEST_F(WalFullDiskTest, NothingIsWrittenBeforeTheBootCounter) {
  ASSERT_EQ(start(), absl::OkStatus());
  ASSERT_TRUE(write("a").ok());
  log_.reset();
  disk_.crash();
  disk_.set_fault([](DiskOperation operation, const std::string& path) {
    return operation == DiskOperation::kWrite && path.ends_with("identity.tmp")
               ? absl::ResourceExhaustedError("full")
               : absl::OkStatus();
  });
  ASSERT_EQ(start(), absl::OkStatus());
  EXPECT_TRUE(absl::IsResourceExhausted(write("b")));
  EXPECT_FALSE(disk_.exists("data/segment-0000000002.wal"));
  disk_.set_fault(nullptr);
  ASSERT_TRUE(write("c").ok());
  EXPECT_EQ(read_identity(disk_, "data")->boot, 2u);
}

TEST_F(WalFullDiskTest, ATornTailIsNotKeptWhereThereIsNoRoom) {
  ASSERT_EQ(start(), absl::OkStatus());
  make_spares();
  ASSERT_TRUE(write(std::string(40 * 512, 'x')).ok());
  // Damage to the last frame looks like a power cut.
  const std::string newest = newest_segment();
  disk_.flip_bit(newest, disk_.contents(newest).rfind('x'), 0);
  fill_disk();
  ASSERT_EQ(start(), absl::OkStatus());
  EXPECT_TRUE(wal().begun());
  EXPECT_THAT(messages_, Contains(HasSubstr("no room to keep a copy")));
  EXPECT_TRUE(write("b").ok());
}

}  // namespace
}  // namespace kvorum::storage
