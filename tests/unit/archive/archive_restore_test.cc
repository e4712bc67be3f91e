// What a restore takes from an archive, and how it refuses one.
#include "storage/restore/archive_restore.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/text.h"
#include "storage/archive/archive.h"
#include "storage/archive/directory_store.h"
#include "storage/archive/origin.h"
#include "storage/keyspace/system_string.h"
#include "storage/log/identity.h"
#include "storage/log/restored_membership.h"
#include "storage/snapshot/snapshot_file.h"
#include "tests/support/archived_log.h"
#include "tests/support/faulty_store.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::storage {
namespace {

using testing::HasSubstr;

Point at_second(uint64_t second) {
  return {.lsn = {}, .unix_ms = ArchivedLog::kStartMs + second * 1000};
}
Point at_lsn(uint64_t lsn) { return {.lsn = Lsn{lsn}, .unix_ms = {}}; }

// Record n is of second n.
class ArchiveRestoreTest : public testing::Test {
 protected:
  ArchiveRestoreTest() {
    log_.write(30);
    first_snapshot_ = log_.put_snapshot(*store_, 5, 0);
    log_.put_log(*store_, 5, 10);
    middle_ = log_.put_log(*store_, 10, 20);
    newest_ = log_.put_log(*store_, 20, 30);
  }

  static std::string path_of(const ArchiveObject& object) {
    return base::concat("archive/", object.folder(), "/", object.name());
  }
  // "12 keys from 5", or the error.
  std::string restore(const Point& until = {}, const std::string& history = "") {
    to_ = base::concat("new", ++restores_);
    base::Progress hidden(false);
    const auto report = restore_archive(*store_, disk_, {history, until, *at_second(100).unix_ms},
                                        to_, new_cluster(), hidden);
    if (!report.ok()) {
      EXPECT_TRUE(disk_.list(to_)->empty());
      return report.status().ToString();
    }
    report_ = *report;
    return base::concat(report->keys, " keys from ", report->base.value());
  }
  // What the snapshot of the last restore tells a node of that cluster.
  std::optional<ArchiveOrigin> restored_origin(uint64_t cut, const Incarnation& incarnation) {
    const auto reader = SnapshotReader::open(disk_, snapshot_path(to_, Lsn{cut}));
    RestoreReport report;
    base::Progress hidden(false);
    Replay replay(report, hidden);
    if (!reader.ok() || !replay.begin_with(**reader).ok()) return std::nullopt;
    const RestoredData data = replay.take_data();
    return parse_origin_text(incarnation, system_string(*data.keyspace, kRestoredFromKey));
  }
  static Incarnation new_cluster() {
    Incarnation incarnation;
    incarnation.fill(2);
    return incarnation;
  }

  SimulatedDisk disk_;
  const std::unique_ptr<ArchiveStore> store_ = make_directory_store(disk_, "archive", 1);
  ArchivedLog log_{disk_, "data", 1};
  ArchiveObject first_snapshot_, middle_, newest_;
  int restores_ = 0;
  std::string to_;
  RestoreReport report_;
};

TEST_F(ArchiveRestoreTest, EveryMomentComesFromTheNearestSnapshotDespiteOverlaps) {
  log_.put_snapshot(*store_, 15, 20);
  log_.put_log(*store_, 10, 13);
  log_.put_log(*store_, 13, 24);
  for (uint64_t n = 5; n <= 30; ++n) {
    const std::string expected = base::concat(n, " keys from ", n < 15 ? 5 : 15);
    EXPECT_EQ(restore(at_lsn(n)), expected);
    EXPECT_EQ(restore(at_second(n)), expected);
    EXPECT_FALSE(report_.input_ends_early);
  }
  EXPECT_EQ(restore(at_second(99)), "30 keys from 15");
  EXPECT_TRUE(report_.input_ends_early);
  EXPECT_THAT(restore(at_second(4)), HasSubstr("NOT_FOUND: archive: goes back to lsn 5"));
  EXPECT_THAT(restore(at_lsn(4)), HasSubstr("NOT_FOUND: archive: goes back to lsn 5"));
  EXPECT_THAT(restore(at_lsn(31)),
              HasSubstr("OUT_OF_RANGE: archive: the archive ends with lsn 30"));
}

TEST_F(ArchiveRestoreTest, ALackOfRoomForDownloadsIsNotBlamedOnTheStore) {
  FaultyBucket bucket;
  log_.put_snapshot(*bucket.connect(disk_), 5, 0);
  SimulatedDisk small;
  ASSERT_TRUE(small.create_directory("scratch").ok());
  small.set_capacity(10);
  const auto store = bucket.connect(small);
  base::Progress hidden(false);
  const absl::Status status = restore_archive_data({*store, small, "scratch"}, {}, hidden).status();
  EXPECT_THAT(status.ToString(), HasSubstr("RESOURCE_EXHAUSTED: scratch: no room to download"));
}

TEST_F(ArchiveRestoreTest, TheResultFoundsANewClusterWithTheOldOptions) {
  log_.write_membership("options");
  log_.put_log(*store_, 30, 31);
  ASSERT_EQ(restore(), "30 keys from 5");
  const auto identity = read_identity(disk_, to_);
  ASSERT_TRUE(identity.ok()) << identity.status();
  EXPECT_TRUE(identity->restored);
  EXPECT_EQ(identity->incarnation, new_cluster());
  EXPECT_EQ(identity->version, log_.writer.version);
  EXPECT_EQ(*load_restored_membership(disk_, to_), "options");
  log_.writer.standalone = true;
  log_.write(1);
  log_.put_log(*store_, 31, 32);
  ASSERT_EQ(restore(), "31 keys from 5");
  EXPECT_EQ(*load_restored_membership(disk_, to_), "");
}

TEST_F(ArchiveRestoreTest, DamageInACompressedObjectSpoilsOneFrame) {
  log_.write(10, std::string(100'000, 'v'));
  const ArchiveObject large = log_.put_log(*store_, 30, 40);
  disk_.flip_bit(path_of(large), large.bytes - 1, 0);
  EXPECT_THAT(restore(), HasSubstr("DATA_LOSS: " + path_of(large)));
  EXPECT_THAT(restore(), HasSubstr("--until 37,"));
  EXPECT_EQ(restore(at_lsn(37)), "37 keys from 5");
}

TEST_F(ArchiveRestoreTest, DamageIsNamedWithTheLastWholeMoment) {
  ASSERT_TRUE(disk_.remove(path_of(middle_)).ok());
  log_.writer.version = 14;  // is not compressed
  middle_ = log_.put_log(*store_, 10, 20);
  disk_.flip_bit(path_of(middle_), middle_.bytes - 1, 0);
  for (const Point& point : {Point{}, at_second(25)}) {
    const std::string error = restore(point);
    EXPECT_THAT(error, HasSubstr("DATA_LOSS: " + path_of(middle_)));
    EXPECT_THAT(error, HasSubstr("--until 19, of 2023-11-15T12:00:19.000Z"));
  }
  EXPECT_EQ(restore(at_lsn(19)), "19 keys from 5");
  EXPECT_EQ(restore(at_second(18)), "18 keys from 5");
}

TEST_F(ArchiveRestoreTest, AMissingObjectIsNotTakenForTheEnd) {
  ASSERT_TRUE(disk_.remove(path_of(middle_)).ok());
  for (const Point& point : {Point{}, at_second(25), at_lsn(11)}) {
    EXPECT_THAT(restore(point), HasSubstr("DATA_LOSS: archive: the log after lsn 10 is missing"));
  }
  log_.put_snapshot(*store_, 25, 30);
  EXPECT_EQ(restore(), "30 keys from 25");
  EXPECT_EQ(restore(at_second(10)), "10 keys from 5");
  EXPECT_THAT(restore(at_second(12)), HasSubstr("the next moment is --until 25"));
}

TEST_F(ArchiveRestoreTest, AnInterruptedLastUploadIsPassedOverWithAWarning) {
  disk_.set_contents(path_of(newest_), disk_.contents(path_of(newest_)).substr(0, 100));
  EXPECT_EQ(restore(), "20 keys from 5");
  EXPECT_THAT(report_.passed_over, testing::ElementsAre(HasSubstr(newest_.name())));
}

TEST_F(ArchiveRestoreTest, ADamagedSnapshotIsReplacedByAnEarlierOne) {
  const ArchiveObject later = log_.put_snapshot(*store_, 25, 30);
  disk_.flip_bit(path_of(later), later.bytes - 50, 0);
  EXPECT_EQ(restore(), "30 keys from 5");
  EXPECT_THAT(report_.passed_over, testing::ElementsAre(HasSubstr(later.name())));
  disk_.flip_bit(path_of(first_snapshot_), 1, 0);
  EXPECT_THAT(restore(), HasSubstr("there is no undamaged snapshot before it"));
}

TEST_F(ArchiveRestoreTest, ANewerFormatIsRefused) {
  log_.write(1);
  ++log_.writer.version;
  log_.put_log(*store_, 30, 31);
  EXPECT_THAT(restore(), HasSubstr("use a newer one"));
  EXPECT_EQ(restore(at_lsn(30)), "30 keys from 5");
}

TEST_F(ArchiveRestoreTest, AMomentThatAWrongClockRepeatsIsNotGuessed) {
  log_.now_ms = ArchivedLog::kStartMs + 10'000;
  log_.write(10);
  log_.put_log(*store_, 30, 40);
  const std::string error = restore(at_second(15));
  EXPECT_THAT(error, HasSubstr("--until 15:"));
  EXPECT_THAT(error, HasSubstr("--until 35:"));
}

TEST_F(ArchiveRestoreTest, AnotherClusterOrADivergedCopyHasToBeChosen) {
  ArchivedLog copy = log_;
  log_.write(5);
  log_.put_log(*store_, 30, 35);
  copy.now_ms += 1;
  copy.write(2);
  const ArchiveObject of_copy = copy.put_log(*store_, 30, 32);
  const std::string id = base::concat(hex(log_.writer.incarnation), "-", of_copy.crc);
  EXPECT_THAT(restore(), HasSubstr("\n  --history " + id + ": 2023-11-15T12:00:05"));
  EXPECT_EQ(restore({}, id), "32 keys from 5");
  ArchivedLog other(disk_, "other", 3);
  other.write(1);
  other.put_snapshot(*store_, 1, 0);
  EXPECT_EQ(restore({}, "0303"), "1 keys from 1");
  EXPECT_THAT(restore({}, "0101"), HasSubstr("FAILED_PRECONDITION"));
  EXPECT_THAT(restore({}, "04"), HasSubstr("has no history 04"));
}

TEST_F(ArchiveRestoreTest, AlongALineOfRestoresTheHistoryWithTheMomentIsTaken) {
  ASSERT_EQ(restore(at_lsn(12)), "12 keys from 5");
  ArchivedLog child(disk_, "child", 2);
  child.write(12);
  child.now_ms += 100'000;
  std::optional<ArchiveOrigin> origin = restored_origin(12, new_cluster());
  ASSERT_TRUE(origin.has_value());
  EXPECT_FALSE(restored_origin(12, log_.writer.incarnation).has_value());
  origin->unix_ms = child.now_ms;
  ASSERT_TRUE(put_missing_origin(*store_, ArchiveFolder(new_cluster()), *origin).ok());
  child.write(3);
  child.put_snapshot(*store_, 12, 0);
  child.put_log(*store_, 12, 15);
  EXPECT_EQ(restore(), "15 keys from 12");
  EXPECT_EQ(restore(at_second(113)), "13 keys from 12");
  EXPECT_EQ(restore(at_lsn(12)), "12 keys from 12");
  EXPECT_THAT(restore(at_lsn(14)), HasSubstr("several histories have that lsn"));
  EXPECT_EQ(restore(at_second(14)), "14 keys from 5");
  EXPECT_EQ(restore(at_lsn(22)), "22 keys from 5");
  // Between the restore and the child's first archiving process, either may have served.
  EXPECT_EQ(restore(at_second(99)), "30 keys from 5");
  EXPECT_THAT(restore(at_second(105)), HasSubstr("is archived only from 2023-11-15T12:01:52"));
  // The parent still runs, so the child is a clone and does not replace it.
  log_.now_ms = child.now_ms;
  log_.write(1);
  log_.put_log(*store_, 30, 31);
  EXPECT_THAT(restore(), HasSubstr("Choose:"));
}

TEST_F(ArchiveRestoreTest, ALateOriginIsUploadedOnceAndDatedByTheOldestObject) {
  const auto list = [&] {
    return read_archive_folder({*store_, disk_, ""}, log_.writer.incarnation).value();
  };
  for (const uint64_t second : {100u, 3u}) {
    const ArchiveOrigin origin{new_cluster(), log_.mark(1), *at_second(second).unix_ms, 1};
    ASSERT_TRUE(put_missing_origin(*store_, list(), origin).ok());
    EXPECT_EQ(list().origin().value().unix_ms, first_snapshot_.min_ms);
  }
}

TEST_F(ArchiveRestoreTest, PruningLeavesForeignFilesAndTheNewestMoments) {
  log_.put_snapshot(*store_, 25, 30);
  const std::string foreign = path_of(middle_) + ".bak";
  disk_.set_contents(foreign, "x");
  disk_.set_contents("archive/notes", "x");
  disk_.set_contents(path_of(middle_) + ".7.tmp", "x");
  const auto folder = read_archive_folder({*store_, disk_, ""}, log_.writer.incarnation);
  ASSERT_TRUE(folder.ok());
  EXPECT_EQ(*prune_archive(*store_, *folder, {log_.mark(30), 0, log_.now_ms, 0}), 4u);
  EXPECT_TRUE(disk_.exists(foreign));
  EXPECT_EQ(restore(at_lsn(25)), "25 keys from 25");
  EXPECT_EQ(restore(), "30 keys from 25");
  EXPECT_THAT(restore(at_lsn(24)), HasSubstr("goes back to lsn 25"));
}

// The original, cluster 1, has written until second 30.
class HistoryChoiceTest : public ArchiveRestoreTest {
 protected:
  // A cluster that is restored from lsn 12 of `parent` at that second, and writes once a second.
  void add_restored(uint8_t cluster, uint8_t parent, uint64_t second, int writes,
                    uint64_t seconds_since_restore = 0) {
    ArchivedLog child(disk_, base::concat("child", int{cluster}), cluster);
    child.write(12);
    child.now_ms = *at_second(second).unix_ms;
    ArchiveOrigin origin{
        {}, child.mark(12), child.now_ms, child.now_ms - 1000 * seconds_since_restore};
    origin.parent.fill(parent);
    ASSERT_TRUE(
        store_->put(archive_folder_name(child.writer.incarnation), origin.name(), "x").ok());
    child.write(writes);
    child.put_snapshot(*store_, 12, 0);
    if (writes > 0) child.put_log(*store_, 12, 12 + writes);
  }
  void original_logs_at(uint64_t second, bool write) {
    log_.now_ms = *at_second(second - 1).unix_ms;
    write ? log_.write(1) : log_.write_membership("");
    log_.put_log(*store_, last_, last_ + 1);
    ++last_;
  }
  // The beginning of the history's id.
  std::string chosen(const Point& until = {}) {
    const std::string result = restore(until);
    if (result.find("Choose:") != std::string::npos) return "refused";
    return result.find(" keys from ") != std::string::npos ? report_.history.substr(0, 2) : result;
  }

  uint64_t last_ = 30;
};

TEST_F(HistoryChoiceTest, TheLaterOfTwoRestoresReplacesTheEarlier) {
  EXPECT_EQ(chosen(), "01");
  EXPECT_EQ(report_.history_warning, "");
  add_restored(4, 1, 100, 5);
  add_restored(3, 1, 200, 0);
  EXPECT_EQ(chosen(), "03");
  EXPECT_THAT(report_.history_warning, HasSubstr("--history 0404"));
  EXPECT_EQ(chosen(at_second(150)), "04");
  EXPECT_EQ(chosen(at_second(20)), "01");
  EXPECT_EQ(restore({}, "04"), "17 keys from 12");
  EXPECT_EQ(report_.history_warning, "");
}

TEST_F(HistoryChoiceTest, AStartOfTheOldClusterNeedsAChoice) {
  add_restored(3, 1, 100, 5);
  original_logs_at(500, /*write=*/false);
  EXPECT_EQ(chosen(), "refused");
}

TEST_F(HistoryChoiceTest, ADrillBesideAnIdleClusterNeedsAChoice) {
  add_restored(3, 1, 100, 1);
  Incarnation drill;
  drill.fill(3);
  const std::string note = beside_name(drill);
  ASSERT_TRUE(store_->put(archive_folder_name(log_.writer.incarnation), note, note).ok());
  EXPECT_EQ(chosen(), "refused");
  EXPECT_EQ(chosen(at_second(101)), "refused");
  EXPECT_THAT(restore(), HasSubstr("\n  --history 0101"));
  EXPECT_THAT(restore(), HasSubstr("(lsn 13), restored from 0101"));
  EXPECT_EQ(chosen(at_second(20)), "01");
  EXPECT_EQ(restore({}, "01"), "30 keys from 5");
  add_restored(4, 1, 200, 1);
  EXPECT_EQ(chosen(), "04");
}

TEST_F(HistoryChoiceTest, OutlivingTheOtherDecidesNothing) {
  add_restored(3, 1, 100, 10);
  for (const uint64_t second : {102u, 115u, 100'000u}) {
    original_logs_at(second, /*write=*/true);
    EXPECT_EQ(chosen(), "refused") << second;
  }
}

TEST_F(HistoryChoiceTest, AWriteBetweenTheRestoreAndItsFirstStartNeedsAChoice) {
  add_restored(3, 1, 100, 5, /*seconds_since_restore=*/50);
  original_logs_at(60, /*write=*/false);
  EXPECT_EQ(chosen(), "03");
  original_logs_at(70, /*write=*/true);
  EXPECT_EQ(chosen(), "refused");
}

TEST_F(HistoryChoiceTest, TheUserChoosesOnlyOnceAfterTwoClustersHaveWritten) {
  add_restored(3, 1, 25, 10);
  EXPECT_EQ(chosen(), "refused");
  add_restored(4, 3, 100, 1);
  EXPECT_EQ(chosen(), "04");
}

TEST_F(HistoryChoiceTest, ARestoreOfAnUnrelatedClusterReplacesNothing) {
  add_restored(3, 9, 100, 5);
  EXPECT_EQ(chosen(), "refused");
  EXPECT_THAT(restore(), HasSubstr("0909, which is not in the archive"));
}

TEST_F(HistoryChoiceTest, TheErrorNamesItsCause) {
  add_restored(3, 1, 25, 10);
  EXPECT_THAT(restore(), HasSubstr("0101 both went on after 2023-11-15T12:00:25.000Z"));
  ArchivedLog other(disk_, "other", 5);
  other.write(50);
  other.put_snapshot(*store_, 50, 0);
  EXPECT_THAT(restore(), HasSubstr("0505 does not say which cluster it was restored from"));
}

}  // namespace
}  // namespace kvorum::storage
