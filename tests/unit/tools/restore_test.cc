// How far back a restore can go, and what it reports if that is not far enough.
#include "tools/restore.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "storage/disk/hlc.h"
#include "storage/keyspace/effect.h"
#include "storage/log/wal_job.h"
#include "storage/snapshot/snapshot_file.h"
#include "tests/support/log_driver.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::tools {
namespace {

using storage::Lsn;
using testing::HasSubstr;

constexpr uint64_t kFirstMs = 1'700'049'600'000;  // 2023-11-15T12:00:00Z
constexpr uint64_t kSecondMs = 1000;

class RestoreTest : public testing::Test {
 protected:
  RestoreTest() {
    storage::WalOptions options;
    options.directory = "data";
    options.segment_bytes = 4096;
    log_ = std::make_unique<storage::LogDriver>(disk_, options);
    EXPECT_TRUE(log_->start().ok());
  }

  // Sets a key of its own.
  void write(uint64_t unix_ms) {
    const uint64_t lsn = log_->wal().last().lsn.next().value();
    std::string payload;
    storage::encode_effect(
        {.kind = storage::EffectKind::kSet, .key = std::to_string(lsn), .value = "value"}, payload);
    append(unix_ms, storage::RecordKind::kEffects, payload);
  }
  // The first record of a cluster does not say the time.
  void found() { append(0, storage::RecordKind::kMembership, "members"); }
  void append(uint64_t unix_ms, storage::RecordKind kind, const std::string& payload) {
    storage::RecordHeader header;
    header.lsn = log_->wal().last().lsn.next();
    header.term = storage::Term{1};
    header.stamp = {clock_.next(unix_ms), log_->identity().node};
    header.kind = kind;
    if (header.unix_ms() != unix_ms) header.time_ms = unix_ms;
    std::string record;
    storage::encode_record(log_->identity().incarnation, header, payload, record);
    log_->wal().append(header, record);
    ASSERT_TRUE(log_->flush().ok());
  }
  void save(Lsn cut, uint64_t unix_ms) {
    storage::Keyspace keyspace(log_->identity().hash_seed);
    storage::SnapshotInfo info;
    info.incarnation = log_->identity().incarnation;
    info.node = log_->identity().node;
    info.position = {storage::Term{1}, cut};
    info.hlc = storage::Hlc{unix_ms << storage::kHlcLogicBits};
    info.wall_ms = unix_ms;
    storage::SnapshotWriter writer(keyspace, std::move(info));
    auto file = storage::SnapshotFile::create(disk_, "data", cut);
    ASSERT_TRUE(file.ok());
    while (!writer.complete()) {
      writer.step(100);
      ASSERT_TRUE((*file)->write(writer.take_blocks()).ok());
    }
    ASSERT_TRUE((*file)->sync().ok());
    ASSERT_TRUE((*file)->publish().ok());
  }

  absl::StatusOr<RestoreReport> restore_until(uint64_t unix_ms) {
    RestoreOptions options;
    options.from = "data";
    options.to = "new";
    options.until.unix_ms = unix_ms;
    options.incarnation.fill(7);
    base::Progress progress(false);
    return restore(disk_, options, progress);
  }
  void expect_too_early(uint64_t unix_ms, const std::string& words) {
    const auto restored = restore_until(unix_ms);
    EXPECT_TRUE(absl::IsNotFound(restored.status())) << restored.status();
    EXPECT_THAT(std::string(restored.status().message()), HasSubstr(words));
    EXPECT_TRUE(disk_.list("new")->empty());
  }

  storage::SimulatedDisk disk_;
  std::unique_ptr<storage::LogDriver> log_;
  storage::HybridLogicalClock clock_;
};

TEST_F(RestoreTest, BeforeTheBirthOfAClusterThereIsNothing) {
  found();
  write(kFirstMs);
  write(kFirstMs + kSecondMs);
  expect_too_early(kFirstMs - 1,
                   "data: goes back to lsn 2, of 2023-11-15T12:00:00.000Z, and not to "
                   "2023-11-15T11:59:59.999Z");
  const auto restored = restore_until(kFirstMs);
  ASSERT_TRUE(restored.ok()) << restored.status();
  EXPECT_EQ(restored->position.lsn, Lsn{2});
}

TEST_F(RestoreTest, BeforeTheFirstWriteOfANodeAloneThereIsNothing) {
  write(kFirstMs);
  expect_too_early(kFirstMs - 1, "data: goes back to lsn 1, of 2023-11-15T12:00:00.000Z");
}

// The oldest kept segment begins before its snapshot.
TEST_F(RestoreTest, ALogWithoutItsBeginningGoesBackToTheOldestSnapshot) {
  for (uint64_t i = 0; i < 100; ++i) write(kFirstMs + i * kSecondMs);
  save(Lsn{61}, kFirstMs + 60 * kSecondMs);
  ASSERT_TRUE(log_->retire_before(Lsn{62}).ok());
  const uint64_t oldest = log_->wal().oldest_lsn().value();
  ASSERT_GT(oldest, 1u);
  ASSERT_LT(oldest, 61u);
  for (const uint64_t seconds : {uint64_t{0}, uint64_t{59}}) {
    expect_too_early(kFirstMs + seconds * kSecondMs,
                     "data: goes back to lsn 61, of 2023-11-15T12:01:00.000Z");
  }
  const auto restored = restore_until(kFirstMs + 60 * kSecondMs);
  ASSERT_TRUE(restored.ok()) << restored.status();
  EXPECT_EQ(restored->position.lsn, Lsn{61});
}

TEST_F(RestoreTest, AGapInTheLogIsNamedByTheRecordsAroundIt) {
  for (uint64_t i = 0; i < 100; ++i) write(kFirstMs + i * kSecondMs);
  save(Lsn{11}, kFirstMs + 10 * kSecondMs);
  ASSERT_TRUE(log_->retire_before(Lsn{62}).ok());
  const auto end = restore_until(kFirstMs + 30 * kSecondMs).status();
  EXPECT_TRUE(absl::IsDataLoss(end)) << end;
  EXPECT_THAT(std::string(end.message()), HasSubstr("can be restored: --until 11"));
  save(Lsn{61}, kFirstMs + 60 * kSecondMs);
  const auto gap = restore_until(kFirstMs + 30 * kSecondMs).status();
  EXPECT_TRUE(absl::IsDataLoss(gap)) << gap;
  EXPECT_THAT(std::string(gap.message()), HasSubstr("give --until 11 or --until 61"));
}

// The first place is before the first record.
TEST_F(RestoreTest, TheEmptyClusterBeforeItsBirthIsNotOfferedAsAPlace) {
  found();
  write(kFirstMs + 7200 * kSecondMs);
  write(kFirstMs);
  const auto status = restore_until(kFirstMs + kSecondMs).status();
  EXPECT_TRUE(absl::IsOutOfRange(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              HasSubstr("\n  before all that is there, the next record is of 2023-11-15T14:00:00"));
  EXPECT_THAT(std::string(status.message()), HasSubstr("\n  --until 3: of 2023-11-15T12:00:00"));
}

// The log ends there.
TEST_F(RestoreTest, AMomentAfterTheLastRecordMeansEverything) {
  found();
  write(kFirstMs);
  write(kFirstMs + kSecondMs);
  const auto restored = restore_until(kFirstMs + 1000 * kSecondMs);
  ASSERT_TRUE(restored.ok()) << restored.status();
  EXPECT_EQ(restored->position.lsn, Lsn{3});
}

}  // namespace
}  // namespace kvorum::tools
