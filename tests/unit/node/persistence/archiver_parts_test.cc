// The parts of the archiver that need no cluster.
#include <gtest/gtest.h>

#include "server/archive/archive_jobs.h"
#include "server/archive/archive_lag.h"
#include "server/archive/archive_state.h"
#include "server/archive/idle_record.h"
#include "tests/support/archived_log.h"
#include "tests/support/faulty_store.h"

namespace kvorum::server {
namespace {

TEST(ArchiveJobsTest, WithoutRoomForACopyASnapshotIsUploadedAsItIs) {
  storage::SimulatedDisk disk;
  storage::FaultyBucket bucket;
  storage::ArchivedLog log(disk, "data", 1);
  log.write(1, std::string(100'000, 'v'));
  ArchiveJobs jobs(bucket.connect(disk), disk, "data", "");
  SnapshotUpload upload;
  upload.path = log.save(1);
  upload.bytes = disk.contents(upload.path).size();
  upload.writer = log.writer;
  upload.room = 100;
  EXPECT_EQ(jobs.upload_snapshot(upload).value().bytes, upload.bytes);
  EXPECT_FALSE(disk.exists("data/snap-upload.kvs"));
  upload.room = 100'000;
  EXPECT_LT(jobs.upload_snapshot(upload).value().bytes, upload.bytes / 2);
  upload.may_compress = false;
  EXPECT_EQ(jobs.upload_snapshot(upload).value().bytes, upload.bytes);
  EXPECT_EQ(jobs.copy_bytes(), 0u);
}

TEST(ArchiveStateTest, TheLogOfAnEarlierLeaderCountsAsIfUnpacked) {
  storage::Continuation found;
  found.tip.lsn = storage::Lsn{10};
  found.log_bytes_since = 1000;
  ArchiveState state(0);
  state.continue_at(found, 0);
  EXPECT_EQ(state.log_bytes_since_snapshot(), 1000u);
  const auto upload = [&] {
    storage::ArchiveObject object;
    object.from = state.tip();
    object.to.lsn = state.tip().lsn.next();
    object.bytes = 100;
    state.log_uploaded(object, 400);
  };
  upload();
  EXPECT_EQ(state.log_bytes_since_snapshot(), 4400u);
  storage::ArchiveObject snapshot;
  snapshot.from = state.tip();
  const uint64_t before_snapshot = state.plain_bytes();
  upload();
  state.snapshot_uploaded(snapshot, before_snapshot, 0);
  EXPECT_EQ(state.log_bytes_since_snapshot(), 400u);
}

TEST(ArchiveLagTest, IsTheWaitOfTheOldestMissingRecord) {
  using storage::Lsn;
  ArchiveLag lag;
  for (uint64_t second = 1; second <= 3600; ++second)
    lag.note(static_cast<int64_t>(second) * 1'000'000, Lsn{second}, Lsn{0});
  const int64_t now_us = 3'601'000'000;
  EXPECT_EQ(lag.lag_ms(now_us, Lsn{0}), 3'600'000);
  EXPECT_GE(lag.lag_ms(now_us, Lsn{3590}), 10'000);
  EXPECT_LE(lag.lag_ms(now_us, Lsn{3590}), 18'000);
  EXPECT_EQ(lag.lag_ms(now_us, Lsn{3600}), 0);
}

TEST(IdleRecordTest, OnlyBookkeepingIsIdle) {
  using storage::Effect;
  const auto is_idle = [](const std::vector<Effect>& effects) {
    std::string payload;
    for (const Effect& effect : effects) storage::encode_effect(effect, payload);
    storage::RecordView record;
    record.header.kind = storage::RecordKind::kEffects;
    record.payload = payload;
    return is_idle_record(record);
  };
  const auto system_key = [](std::string_view key, std::string_view value) {
    return Effect{.database = storage::kSystemDatabase, .key = key, .value = value};
  };
  const Effect note{.kind = storage::EffectKind::kRegionNote, .value = "\1"};
  EXPECT_TRUE(is_idle({system_key("regions-progress", "p"), note}));
  EXPECT_FALSE(is_idle({Effect{.key = "regions-progress", .value = "p"}, note}));
  EXPECT_FALSE(is_idle({system_key("options", "maxmemory 1")}));
  EXPECT_FALSE(
      is_idle({Effect{.kind = storage::EffectKind::kFlush, .database = storage::kAllDatabases}}));
  EXPECT_TRUE(is_idle({system_key("source", "following a:1 id 114 0 0 100 a:1")}));
  EXPECT_FALSE(is_idle({system_key("source", "following a:1 id 100 0 0 100 a:1")}));
  EXPECT_FALSE(is_idle({system_key("source", "ended a:1 id 114 0 7 100 a:1")}));
}

}  // namespace
}  // namespace kvorum::server
