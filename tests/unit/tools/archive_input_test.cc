// verify, stats and restore on an archive.
#include "tools/archive_input.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/text.h"
#include "storage/archive/archive.h"
#include "storage/archive/directory_store.h"
#include "tests/support/archived_log.h"
#include "tests/support/simulated_disk.h"
#include "tools/archive_check.h"
#include "tools/archive_log.h"
#include "tools/archive_stats.h"
#include "tools/arguments.h"
#include "tools/restore.h"

namespace kvorum::tools {
namespace {

using testing::HasSubstr;

class ArchiveInputTest : public testing::Test {
 protected:
  ArchiveInputTest() {
    log_.write(40);
    log_.put_snapshot(*store_, 5, 0);
    log_.put_log(*store_, 5, 10);
    const storage::ArchiveObject middle = log_.put_log(*store_, 10, 20);
    middle_ = base::concat("archive/", middle.folder(), "/", middle.name());
    log_.put_log(*store_, 20, 30);
    log_.put_snapshot(*store_, 35, 30);  // after an outage
  }

  absl::Status verify(const LogWindow& window = {}) {
    const auto line = [this](std::string_view text) { lines_ += base::concat(text, "\n"); };
    return verify_archive(access_, "", line, hidden_, window);
  }

  // The lsns, with "!" for each error.
  std::string read_log(const LogWindow& window) {
    const auto input = ArchiveInput::open(disk_, "archive").value();
    const auto log = ArchiveLog::open(*input, "").value();
    log->seek(*log->histories().at(0), window, hidden_);
    for (std::string text;;) {
      const auto record = log->next();
      if (record.ok() && *record == nullptr) return text;
      text += record.ok() ? base::concat((*record)->header.lsn.value(), " ") : "! ";
    }
  }
  static storage::Point at(uint64_t lsn) { return {.lsn = storage::Lsn{lsn}, .unix_ms = {}}; }

  storage::SimulatedDisk disk_;
  const std::unique_ptr<storage::ArchiveStore> store_ = make_directory_store(disk_, "archive", 1);
  const storage::ArchiveAccess access_{*store_, disk_, ""};
  storage::ArchivedLog log_{disk_, "data", 1};
  base::Progress hidden_{false};
  std::string middle_, lines_;
};

TEST_F(ArchiveInputTest, WhatExistsHereIsNoRemote) {
  disk_.set_contents("backup-10:00/identity", "");
  for (const char* path : {"backup-10:00", "data", "missing", "./missing:too"}) {
    EXPECT_EQ(*ArchiveInput::open(disk_, path), nullptr) << path;
  }
  EXPECT_FALSE((*ArchiveInput::open(disk_, "archive"))->store().downloads());
  EXPECT_EQ((*ArchiveInput::open(disk_, "name,key=x:path"))->store().shown(), "name,...");
}

TEST_F(ArchiveInputTest, RestoreAndExportReadIt) {
  RestoreOptions options;
  options.from = "archive";
  options.to = "new";
  options.incarnation.fill(7);
  options.until.lsn = storage::Lsn{12};
  EXPECT_EQ(restore(disk_, options, hidden_)->keys, 12u);
  EXPECT_EQ(restore_data(disk_, options, hidden_)->keyspace->keys_of_clients(), 12u);
  options.rejoin = true;
  EXPECT_TRUE(absl::IsFailedPrecondition(restore(disk_, options, hidden_).status()));
}

TEST_F(ArchiveInputTest, TheGapOfAnOutageIsNoDamage) {
  EXPECT_TRUE(verify().ok());
  EXPECT_THAT(lines_, HasSubstr(": ok from 2023-11-15T12:00:05.000Z (lsn 5) to"));
  EXPECT_THAT(lines_, HasSubstr(": ok from 2023-11-15T12:00:35.000Z (lsn 35) to"));
}

TEST_F(ArchiveInputTest, VerifyNamesDamage) {
  disk_.flip_bit(middle_, disk_.contents(middle_).size() - 1, 0);
  EXPECT_TRUE(absl::IsDataLoss(verify()));
  EXPECT_THAT(lines_, HasSubstr(middle_));
  EXPECT_THAT(lines_, HasSubstr("--until 10,")) << "the object is one compressed frame";
}

TEST_F(ArchiveInputTest, VerifyFollowsTheLogFromACutInsideAnObject) {
  storage::ArchivedLog pruned(disk_, "pruned", 2);
  pruned.writer.version = 14;  // not compressed, so only the last record is damaged
  pruned.write(40);
  pruned.put_log(*store_, 10, 20);
  pruned.put_snapshot(*store_, 15, 20);
  pruned.put_log(*store_, 20, 30);
  const std::string last = access_.shown(pruned.put_log(*store_, 30, 40));
  disk_.flip_bit(last, disk_.contents(last).size() - 1, 0);
  EXPECT_TRUE(absl::IsDataLoss(verify()));
  EXPECT_THAT(lines_, HasSubstr("--until 39,"));
}

TEST_F(ArchiveInputTest, VerifyNamesAMissingObject) {
  ASSERT_TRUE(disk_.remove(middle_).ok());
  EXPECT_THAT(verify().ToString(),
              HasSubstr("DATA_LOSS: archive: the log after lsn 10 is missing"));
}

TEST_F(ArchiveInputTest, VerifyReadsOnlyWhatTheMomentsAskedForNeed) {
  EXPECT_TRUE(parse_arguments({"verify", "a", "--since", "3", "--before", "9"}).ok());
  disk_.flip_bit(middle_, disk_.contents(middle_).size() - 1, 0);
  EXPECT_TRUE(verify({{}, at(10)}).ok());
  EXPECT_THAT(lines_, HasSubstr("ok for the moments asked for, 2 objects read"));
  EXPECT_TRUE(verify({at(35), {}}).ok());
  EXPECT_TRUE(absl::IsDataLoss(verify({at(25), at(26)}))) << "their snapshot is before the damage";
  EXPECT_TRUE(absl::IsNotFound(verify({{}, at(4)})));
}

TEST_F(ArchiveInputTest, VerifyNamesOnlyAGapThatTheMomentsAskedForHave) {
  ASSERT_TRUE(disk_.remove(middle_).ok());
  EXPECT_TRUE(verify({{}, at(10)}).ok());
  EXPECT_TRUE(verify({at(35), {}}).ok());
  EXPECT_TRUE(absl::IsDataLoss(verify({at(25), at(26)})));
}

TEST_F(ArchiveInputTest, VerifyIgnoresOnlyWhatWasPrunedMeanwhile) {
  // The report on the first history comes between the listing and the check of this one.
  storage::ArchivedLog second(disk_, "second", 2);
  second.write(30);
  const storage::ArchiveObject snapshot = second.put_snapshot(*store_, 5, 0);
  const storage::ArchiveObject log = second.put_log(*store_, 5, 20);
  second.put_snapshot(*store_, 20, 20);
  const auto verify_while_removing = [&](const std::vector<storage::ArchiveObject>& objects) {
    const auto line = [&](std::string_view) {
      for (const auto& each : objects)
        store_->remove(each.folder(), std::vector{each.name()}).IgnoreError();
    };
    return verify_archive(access_, "", line, hidden_);
  };
  EXPECT_TRUE(absl::IsDataLoss(verify_while_removing({log})));
  second.put_log(*store_, 5, 20);
  EXPECT_TRUE(verify_while_removing({snapshot, log}).ok());
}

TEST_F(ArchiveInputTest, TheLogGoesOnAfterADamagedObject) {
  EXPECT_EQ(read_log({at(9), at(12)}), "9 10 11 12 ");
  disk_.flip_bit(middle_, disk_.contents(middle_).size() - 1, 0);
  EXPECT_EQ(read_log({at(9), at(22)}), "9 10 ! 21 22 ");
}

TEST_F(ArchiveInputTest, TheLogOfAnObjectIsReadAsItIsAskedFor) {
  log_.write(20, std::string(200'000, 'v'));
  log_.put_log(*store_, 35, 60);
  const auto input = ArchiveInput::open(disk_, "archive").value();
  const auto log = ArchiveLog::open(*input, "").value();
  log->seek(*log->histories().at(0), {at(36), {}}, hidden_);
  ASSERT_EQ(log->next().value()->header.lsn, storage::Lsn{36});
  const uint64_t reads = disk_.calls(storage::DiskOperation::kRead);
  for (uint64_t lsn = 37; lsn <= 60; ++lsn) ASSERT_EQ(log->next().value()->header.lsn.value(), lsn);
  EXPECT_GT(disk_.calls(storage::DiskOperation::kRead), reads + 10);
}

TEST_F(ArchiveInputTest, TheLogOfARunIsReadUpToALostObject) {
  const auto folder = storage::read_archive_folder(access_, log_.writer.incarnation);
  log_.now_ms += 3'600'000;
  log_.write(1);
  ASSERT_TRUE(storage::update_runs(*store_, *folder, log_.mark(41)).ok());
  EXPECT_EQ(read_log({at(9), at(12)}), "9 10 11 12 ");
  ASSERT_TRUE(disk_.remove(middle_).ok());
  EXPECT_THAT(read_log({at(9), at(12)}), testing::StartsWith("9 10 ! "));
}

TEST_F(ArchiveInputTest, StatsListTheMoments) {
  const auto catalog = storage::read_archive_catalog(access_);
  const std::vector histories = {&catalog->histories.at(0)};
  EXPECT_THAT(archive_stats_text(histories),
              HasSubstr("\n  can be restored: 2023-11-15T12:00:05.000Z (lsn 5) to "
                        "2023-11-15T12:00:30.000Z (lsn 30)\n  can be restored: "));
  EXPECT_THAT(archive_stats_json(histories).str(), HasSubstr(R"("last_lsn":30,)"));
}

TEST_F(ArchiveInputTest, StatsMarkWhatIsNeverPruned) {
  const auto stats = [&] {
    const auto catalog = storage::read_archive_catalog(access_);
    return archive_stats_text(std::vector{&catalog->histories.at(0)});
  };
  EXPECT_THAT(stats(), testing::Not(HasSubstr("never pruned")));
  log_.put_snapshot(*store_, 40, 0);  // names no earlier chain
  log_.write(1);
  log_.put_log(*store_, 40, 41);
  EXPECT_THAT(stats(), HasSubstr("(lsn 30), never pruned\n"));
  EXPECT_THAT(stats(), testing::EndsWith("(lsn 41)"));
}

TEST_F(ArchiveInputTest, AMissingOrEmptyDirectoryIsCalledSo) {
  RestoreOptions options;
  options.from = "other";
  options.to = "new";
  const auto error = [&] { return restore(disk_, options, hidden_).status().ToString(); };
  EXPECT_THAT(error(), HasSubstr("other: no such directory"));
  ASSERT_TRUE(disk_.create_directory("other").ok());
  EXPECT_THAT(error(), HasSubstr("other: the directory is empty"));
  disk_.set_contents("other/notes", "x");
  EXPECT_THAT(error(), HasSubstr("other: not a kvorum data directory or archive"));
}

TEST(ArchiveArguments, OnlyCommandsThatReadArchivesTakeAHistory) {
  EXPECT_EQ(parse_arguments({"verify", "a", "--history", "01"})->history, "01");
  EXPECT_TRUE(parse_arguments({"dump", "a", "--history", "01"}).ok());
  EXPECT_FALSE(parse_arguments({"import", "a", "b", "--history", "01"}).ok());
}

}  // namespace
}  // namespace kvorum::tools
