// The archiver of three nodes, against a store that fails, repeats and reorders.
#include <random>
#include <set>

#include "base/random_numbers.h"
#include "server/engine/persistence/persistence.h"
#include "storage/log/wal.h"
#include "tests/unit/node/persistence/cluster_archive_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

TEST_F(ClusterArchive, AnEmptyOrIdleClusterUploadsNothing) {
  begin();
  idle_seconds(40);
  EXPECT_EQ(bucket.puts, 0u);
  EXPECT_EQ(figures().state, "empty");
  EXPECT_FALSE(figures().alarm);
  write();
  idle_seconds(70);
  const uint64_t puts = bucket.puts;
  idle_seconds(130);
  EXPECT_EQ(bucket.puts, puts);
  EXPECT_FALSE(figures().alarm);
  EXPECT_THAT(say(*asked, {"INFO", "archive"}), HasSubstr("archive_state:standby\r\n"));
  expect_whole();
}

TEST_F(ClusterArchive, ANoOpIsNoLagAndIsUploadedAfterFiveMinutes) {
  begin();
  write();
  idle_seconds(70);
  write();  // takes the digest record along
  wait_until_current();
  const uint64_t puts = bucket.puts;
  ASSERT_EQ(say(*leader(), {"FAILOVER"}), "+OK\r\n");
  idle_seconds(280);
  EXPECT_EQ(bucket.puts, puts);
  EXPECT_EQ(figures().lag_ms, 0);
  EXPECT_FALSE(figures().alarm);
  idle_seconds(40);
  EXPECT_EQ(bucket.puts, puts + 1);
  EXPECT_EQ(catalog().histories[0].tip().lsn, leader()->node->log().last().lsn);
  expect_whole();
}

TEST_F(ClusterArchive, SteadyWritesTakeOneObjectInEachInterval) {
  begin();
  for (int i = 0; i < 300; ++i, run_ms(100)) {
    write();
    EXPECT_LT(figures().lag_ms, 5500);
  }
  EXPECT_LE(bucket.puts, 8u);
  wait_until_current();
  expect_whole();
}

TEST_F(ClusterArchive, WithoutFsyncNoWriteWaitsForASecondInterval) {
  begin({{"fsync", "never"}});
  write();
  wait_until_current();
  std::vector<uint64_t> lsns;
  for (size_t i = 0; i < 300; ++i, run_ms(100)) {
    write();
    lsns.push_back(leader()->node->log().last().lsn.value());
    ASSERT_GE(figures().lsn, i < 55 ? uint64_t{0} : lsns[i - 55]);
  }
  EXPECT_LE(bucket.puts, 9u);
}

// Replaces the object by the one that a node of format version 14 would have uploaded.
void rewrite_as_version_14(storage::FaultyBucket& bucket, const storage::ArchiveObject& object) {
  const std::string path = "bucket/" + object.folder() + "/" + object.name();
  storage::ArchiveObject old = object;
  old.writer.version = 14;
  std::string bytes;
  if (object.is_snapshot()) {
    const auto file = storage::open_unpacked(bucket.disk, path, path).value();
    bytes.resize(file->size().value());
    ASSERT_EQ(file->read_at(0, bytes.data(), bytes.size()).value(), bytes.size());
    old.bytes = bytes.size();
  } else {
    const auto reader = storage::LogObjectReader::open(bucket.disk, path, object, path).value();
    std::vector<std::string> records;
    while (const storage::RecordView* record = reader->next().value())
      records.emplace_back(record->bytes);
    const storage::LogObject log = storage::make_log_object(object.from, old.writer, records);
    old = log.object;
    bytes = log.bytes;
  }
  ASSERT_TRUE(bucket.disk.remove(path).ok());
  ASSERT_TRUE(bucket.sound->put(old.folder(), old.name(), bytes).ok());
  if (object.hour().has_value()) bucket.sound->remove_folder(object.folder());
}

TEST_F(ClusterArchive, AnArchiveOfVersion14GoesOnAfterAnUpgradeAndIsPruned) {
  begin({{"archive-keep-for", "60"}});
  for (int i = 0; i < 2; ++i) {
    write();
    wait_until_current();
  }
  for (Member* member : everyone()) kill(*member);
  const storage::ArchiveCatalog before = catalog();
  for (const storage::ArchiveObject& object : before.folders[0].objects())
    ASSERT_NO_FATAL_FAILURE(rewrite_as_version_14(bucket, object));
  int snapshots = 0, in_hours = 0;
  bucket.on_put = [&](const std::string& folder, const std::string& name, std::string_view) {
    refuse_call = name.starts_with("snap-") && ++snapshots <= 4;
    if (folder.find("/hour-") == folder.npos) return;
    ++in_hours;
    EXPECT_GT(snapshots, 4) << "an older tool would miss " << name;
  };
  bucket.draw_fault = [this] {
    return std::exchange(refuse_call, false) ? Fault::kRefused : Fault::kNone;
  };
  for (Member* member : everyone()) open(*member);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  for (int i = 0; i < 40; ++i, run_ms(1000)) write();
  wait_until_current();
  bucket.on_put = nullptr;
  EXPECT_GT(in_hours, 0);
  expect_whole();
  const auto old_objects = [&] {
    const storage::ArchiveCatalog found = catalog();
    return std::ranges::count_if(found.folders[0].objects(),
                                 [](const auto& object) { return object.writer.version == 14; });
  };
  EXPECT_GT(old_objects(), 0);
  for (int i = 0; i < 150; ++i, run_ms(1000)) write();
  wait_until_current();
  EXPECT_EQ(old_objects(), 0);
  expect_whole();
}

TEST_F(ClusterArchive, PastHoursGetRunsAndPruningLeavesNothingOfThem) {
  begin({{"archive-keep-for", "20"}, {"archive-interval", "1"}});
  for (int second = 0; second < 100; ++second, run_ms(1000)) {
    write();
    if (second % 5 != 0) continue;
    for (Member* member : alive()) member->host.wall_now_us += 3'600'000'000;
  }
  run_ms(6000);
  expect_whole();
  const storage::ArchiveCatalog found = catalog();
  const auto& hours = found.folders[0].hours();
  EXPECT_GE(hours.size(), 3u);
  EXPECT_LE(hours.size(), 9u);
  for (const auto& [hour, each] : hours) EXPECT_EQ(each.by_runs, hour != hours.rbegin()->first);
}

TEST_F(ClusterArchive, ADeadStoreRaisesTheAlarmAndGivesUpItsLogBeforeAWriteIsRefused) {
  begin({{"segment-size", "64kb"},
         {"snapshot-wal-size", "100kb"},
         {"write-dump", "no"},
         {"archive-keep-for", "200"}});
  write();
  wait_until_current();
  const uint64_t archived = figures().lsn;
  bucket.draw_fault = [] { return Fault::kRefused; };
  trim_logs();
  idle_seconds(80);
  EXPECT_TRUE(figures().alarm);
  EXPECT_THAT(say(*leads, {"INFO", "archive"}), HasSubstr("archive_trouble:bucket: no answer"));
  for (Member* member : alive())
    member->host.disk.set_capacity(member->host.disk.used_bytes() + (8 << 20));
  TestClient& writer = connect(*leads);
  for (int i = 0; i < 600; ++i, run_ms(100))
    ASSERT_EQ(ask(writer, {"SET", "1", std::string(30'000, 'w')}), "+OK\r\n") << i;
  trim_logs();
  for (Member* member : alive())
    EXPECT_GT(member->node->log().wal().oldest_lsn().value(), archived + 1);

  bucket.draw_fault = [] { return Fault::kNone; };
  wait_until_current(70'000);
  EXPECT_FALSE(figures().alarm);
  EXPECT_TRUE(has_logged(*leads, "the archive has a gap"));
  expect_whole(/*spans=*/2);
  idle_seconds(240);
  expect_whole(/*spans=*/1);
}

TEST_F(ClusterArchive, ASmallDiskUploadsBeforeTheIntervalEnds) {
  begin({{"segment-size", "64kb"}, {"archive-interval", "3600"}});
  for (Member* member : alive())
    member->host.disk.set_capacity(member->host.disk.used_bytes() + (4 << 20));
  write();
  wait_until_current();
  TestClient& writer = connect(*leads);
  for (int i = 0; i < 600; ++i, run_ms(20))
    ASSERT_EQ(ask(writer, {"SET", "1", std::string(30'000, 'w')}), "+OK\r\n") << i;
  EXPECT_GT(figures().lsn, 500u);
  EXPECT_EQ(leader(), leads);
  expect_whole();
}

// While the store was down, all but `third` have given up log that it lacks.
class ClusterArchiveWithOneWholeLog : public ClusterArchive {
 protected:
  void SetUp() override {
    ClusterArchive::SetUp();
    begin({{"segment-size", "64kb"}, {"write-dump", "no"}});
    write();
    wait_until_current();
    const uint64_t archived = figures().lsn;
    bucket.draw_fault = [] { return Fault::kRefused; };
    for (Member* member : {leads, asked})
      member->host.disk.set_capacity(member->host.disk.used_bytes() + (4 << 20));
    TestClient& writer = connect(*leads);
    for (int i = 0; i < 300; ++i, run_ms(100))
      ASSERT_EQ(ask(writer, {"SET", "1", std::string(30'000, 'w')}), "+OK\r\n") << i;
    ASSERT_GT(leads->node->log().wal().oldest_lsn().value(), archived + 100);
    bucket.draw_fault = [] { return Fault::kNone; };
  }
  void expect_no_gap() {
    wait_until_current(30'000);
    for (Member* member : {leads, asked, third})
      EXPECT_FALSE(has_logged(*member, "the archive has a gap"));
    expect_whole();
  }
};

TEST_F(ClusterArchiveWithOneWholeLog, TheLeaderBorrowsItFromTheVoterThatHasIt) {
  expect_no_gap();
  EXPECT_EQ(leader(), leads);
}

TEST_F(ClusterArchiveWithOneWholeLog, TheLeaderHandsOverToAVoterThatDoesNotSendIt) {
  third->background_stuck = true;
  ASSERT_TRUE(wait_for([&] { return leader() == third; }, 30'000));
  third->background_stuck = false;
  expect_no_gap();
}

TEST_F(ClusterArchiveWithOneWholeLog, ALeaderThatStopsLeavesTheArchiveToTheNext) {
  send(*leads, {{"SHUTDOWN"}});
  ASSERT_TRUE(wait_for([&] { return leads->host.exit_code == 0; }, 25'000));
  ASSERT_TRUE(wait_for([&] { return leader() == third || leader() == asked; }, 30'000));
  expect_no_gap();
}

TEST_F(ClusterArchive, PruningKeepsThePromisedMomentsWhenTheClocksJump) {
  begin({{"archive-keep-for", "20"}, {"archive-interval", "1"}});
  std::vector<storage::Lsn> lsns;
  for (int second = 0; second < 90; ++second, run_ms(1000)) {
    write();
    lsns.push_back(leader()->node->log().last().lsn);
    if (second != 80) continue;
    for (Member* member : alive()) member->host.wall_now_us += int64_t{86'400} * 1'000'000;
  }
  wait_until_current();
  EXPECT_EQ(restored_keys({.lsn = lsns[70], .unix_ms = {}}), 71u);
  EXPECT_GT(catalog().histories[0].spans[0]->first().lsn, lsns[20]);
}

TEST_F(ClusterArchive, TheTimeOfTheLastWriteSurvivesPruning) {
  begin({{"archive-keep-for", "20"}, {"archive-interval", "1"}});
  for (int i = 0; i < 2; ++i) {
    write();
    wait_until_current();
  }
  const uint64_t write_ms = catalog().histories.at(0).chains.back()->last_write_ms();
  ASSERT_NE(write_ms, 0u);
  idle_seconds(100);
  const storage::ArchiveCatalog found = catalog();
  for (const storage::ArchiveObject& each : found.folders[0].objects())
    EXPECT_TRUE(each.is_snapshot() || each.write_ms == 0) << each.name();
  EXPECT_EQ(found.histories.at(0).chains.back()->last_write_ms(), write_ms);
  expect_whole();
}

TEST_F(ClusterArchive, AnArchiveThatWasEmptiedGetsANewSnapshot) {
  begin({{"archive-keep-for", "80"}});
  write();
  wait_until_current();
  const ArchiveFigures before = figures();
  const storage::ArchiveCatalog found = catalog();
  for (const storage::ArchiveObject& each : found.folders[0].objects())
    ASSERT_TRUE(bucket.sound->remove(each.folder(), std::vector{each.name()}).ok());
  ASSERT_TRUE(wait_for([&] { return figures().counts.objects > before.counts.objects; }, 15'000));
  EXPECT_TRUE(has_logged(*leads, "ALARM: objects are missing"));
  expect_whole();
}

TEST_F(ClusterArchive, TheWaitForASnapshotAfterALossCountsAsLag) {
  begin({{"archive-keep-for", "80"}});
  write();
  wait_until_current();
  refuse_snapshots();
  const storage::ArchiveCatalog found = catalog();
  for (const storage::ArchiveObject& each : found.folders[0].objects())
    ASSERT_TRUE(bucket.sound->remove(each.folder(), std::vector{each.name()}).ok());
  ASSERT_TRUE(wait_for([&] { return has_logged(*leads, "ALARM: objects are missing"); }, 15'000));
  idle_seconds(31);
  EXPECT_GE(figures().lag_ms, 30'000);
  EXPECT_TRUE(figures().alarm);
  bucket.on_put = nullptr;
  wait_until_current(70'000);
  EXPECT_EQ(figures().lag_ms, 0);
}

TEST_F(ClusterArchive, UploadsNoticeWithinMinutesThatARemoteWasEmptied) {
  begin();
  for (int i = 0; i < 2; ++i) {
    write();
    wait_until_current();
  }
  run_ms(1000);
  const storage::ArchiveCatalog found = catalog();
  for (const storage::ArchiveObject& each : found.folders[0].objects())
    ASSERT_TRUE(bucket.sound->remove(each.folder(), std::vector{each.name()}).ok());
  for (int i = 0; i < 32; ++i, idle_seconds(10)) write();
  EXPECT_TRUE(has_logged(*leads, "ALARM: objects are missing"));
  wait_until_current();
  EXPECT_EQ(restored_keys(), written);
}

TEST_F(ClusterArchive, ASnapshotIsCompressedOnceForAllAttempts) {
  begin();
  refuse_snapshots();
  write(100'000);
  ASSERT_TRUE(wait_for([&] { return bucket.puts == 1; }));
  ASSERT_TRUE(has_copy(*leads));
  int writes = 0;
  leads->host.disk.set_fault([&](storage::DiskOperation operation, const std::string& path) {
    if (operation == storage::DiskOperation::kWrite && path == copy_path(*leads)) ++writes;
    return absl::OkStatus();
  });
  run_ms(5000);
  bucket.on_put = nullptr;
  wait_until_current(70'000);
  leads->host.disk.set_fault(nullptr);
  EXPECT_GE(bucket.puts, 3u);
  EXPECT_EQ(writes, 0);
  EXPECT_FALSE(has_copy(*leads));
  EXPECT_LT(archived_snapshot_bytes(), 50'000u);
  expect_whole();
}

TEST_F(ClusterArchive, AFormerLeaderRemovesItsCompressedCopy) {
  begin();
  refuse_snapshots();
  write();
  ASSERT_TRUE(wait_for([&] { return has_copy(*leads); }));
  ASSERT_EQ(say(*leads, {"FAILOVER"}), "+OK\r\n");
  EXPECT_TRUE(wait_for([&] { return !has_copy(*leads); }));
}

TEST_F(ClusterArchive, AStartRemovesACompressedCopy) {
  begin();
  kill(*asked);
  asked->host.disk.set_contents(copy_path(*asked), "left by a crash");
  open(*asked);
  EXPECT_TRUE(wait_for([&] { return !has_copy(*asked); }));
}

TEST_F(ClusterArchive, AShortageOfDiskEndsTheUploadOfACompressedCopy) {
  begin({{"segment-size", "64kb"}});  // so the log has reserved less than a snapshot needs
  refuse_snapshots();
  std::string noise(300'000, '\0');  // so that the copy is large too
  std::ranges::generate(noise, [random = base::RandomNumbers(1)]() mutable {
    return static_cast<char>(random.below(256));
  });
  ASSERT_EQ(say(*leads, {"SET", std::to_string(++written), noise}), "+OK\r\n");
  ASSERT_TRUE(wait_for([&] { return has_copy(*leads); }));
  bucket.on_put = nullptr;
  leads->bulk_stuck = true;
  run_ms(3000);  // the second attempt begins, and hangs
  storage::SimulatedDisk& disk = leads->host.disk;
  disk.set_capacity(disk.used_bytes());
  run_ms(300);
  ASSERT_LT(leads->node->persistence().room().room_for_others(), noise.size());
  leads->bulk_stuck = false;
  ASSERT_TRUE(leads->host.run_one(Lane::kArchiveBulk));
  EXPECT_FALSE(has_copy(*leads));
  EXPECT_EQ(bucket.puts, 1u);
  EXPECT_EQ(archive_figures(*leads->node)->counts.failures, 1u);
  disk.set_capacity(UINT64_MAX);
  wait_until_current(70'000);
  expect_whole();
}

// The leader has taken a snapshot, while the upload of the one before it hangs.
class ClusterArchiveWithHangingUpload : public ClusterArchive {
 protected:
  void SetUp() override {
    begin({{"segment-size", "64kb"}});
    run_ms(1000);
    leads->bulk_stuck = true;
    write(300'000);
    run_ms(1000);  // the upload begins, and hangs
    write(300'000);
    say(*leads, {"BGSAVE"});
    run_ms(1000);
  }
};

TEST_F(ClusterArchiveWithHangingUpload, AShortageOfDiskEndsTheUploadOfARetiredSnapshot) {
  storage::SimulatedDisk& disk = leads->host.disk;
  disk.set_capacity(disk.used_bytes());
  ASSERT_TRUE(wait_for([&] { return leads->node->persistence().room().room_for_others() == 0; }));
  run_ms(100);
  disk.set_capacity(UINT64_MAX);
  leads->bulk_stuck = false;
  ASSERT_TRUE(leads->host.run_one(Lane::kArchiveBulk));
  EXPECT_EQ(bucket.puts, 0u);
  EXPECT_EQ(archive_figures(*leads->node)->counts.failures, 0u);
  wait_until_current(70'000);
  expect_whole();
}

// Also if no write is waiting. If the snapshot failed, later writes would take its room.
TEST_F(ClusterArchiveWithHangingUpload, ASnapshotWaitsForTheRoomThatAnUploadHolds) {
  for (int i = 0; i < 10; ++i) write(300'000);
  storage::SimulatedDisk& disk = leads->host.disk;
  disk.set_capacity(disk.used_bytes());
  run_ms(2000);
  EXPECT_FALSE(has_logged(*leads, " failed: "));
  disk.set_capacity(UINT64_MAX);
  leads->bulk_stuck = false;
  wait_until_current(70'000);
  expect_whole();
}

TEST_F(ClusterArchive, PruningGoesOnWhileSnapshotsAreRefused) {
  begin({{"archive-keep-for", "20"}, {"archive-interval", "1"}});
  const auto snapshots = [&] {
    const storage::ArchiveCatalog found = catalog();
    return found.histories.at(0).spans.back()->snapshots.size();
  };
  for (int i = 0; i < 30; ++i, run_ms(1000)) write();
  ASSERT_EQ(snapshots(), 2u);
  refuse_snapshots();
  for (int i = 0; i < 90; ++i, run_ms(1000)) write();
  EXPECT_EQ(snapshots(), 1u);
  EXPECT_EQ(figures().state, "failing");
  EXPECT_TRUE(figures().alarm);
}

class DrawnArchive : public ClusterArchive, public testing::WithParamInterface<int> {};

TEST_P(DrawnArchive, HasEveryAcknowledgedWriteWithoutAGap) {
  std::mt19937 random(static_cast<unsigned>(GetParam()));
  begin({{"segment-size", "64kb"},
         {"snapshot-wal-size", "100kb"},
         {"archive-interval", "1"},
         {"archive-keep-for", random() % 2 == 0 ? "5" : "1000"},
         {"fsync", random() % 2 == 0 ? "always" : "never"}});
  bucket.draw_fault = [&] { return random() % 2 == 0 ? Fault::kNone : Fault(random() % 4); };
  for (int step = 0; step < 60 && !HasFailure(); ++step) {
    write(random() % 20'000);
    run_ms(static_cast<int64_t>(random() % 500));
    if (random() % 4 == 0) bucket.deliver_late(random());
    if (random() % 8 != 0 || leader() == nullptr) continue;
    Member& former = *leader();
    if (random() % 2 == 0) {
      isolate(former);
      send(former, {{"SET", "never committed", "v"}});
      run_ms(4000);
      heal();
    } else {
      ASSERT_EQ(say(former, {"FAILOVER"}), "+OK\r\n");
      run_ms(500);
    }
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    say(*leader(), {"DEL", "never committed"});
  }
  bucket.draw_fault = [] { return Fault::kNone; };
  wait_until_current(70'000);
  // A first snapshot that seemed to have failed may arrive late. It is a moment before the log.
  const storage::ArchiveCatalog found = catalog();
  const auto& chains = found.folders[0].chains();
  const auto is_first_attempt = [&](const auto& each) {
    return each.is_first_attempt_at(chains[0]);
  };
  expect_whole(/*spans=*/1 + static_cast<size_t>(std::ranges::count_if(chains, is_first_attempt)));
  for (int late = 0; late < 100; ++late) bucket.deliver_late(0);
  EXPECT_EQ(restored_keys(), written);
}

INSTANTIATE_TEST_SUITE_P(Seeds, DrawnArchive, testing::Range(0, 30));

}  // namespace
}  // namespace kvorum::server
