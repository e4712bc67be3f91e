// A first start beside Redis's files: which of them count, and that it is all or nothing.
#include "server/import/first_start.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <string_view>

#include "server/import/directory_claim.h"
#include "storage/log/identity.h"
#include "storage/log/import_directory.h"
#include "tests/support/test_host.h"
#include "tests/unit/tools/import_fixture.h"

namespace kvorum::tools {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using namespace std::string_view_literals;

class FirstStartTest : public testing::Test {
 protected:
  FirstStartTest() { set("data-dir", "d"); }

  void set(std::string_view name, std::string_view value) {
    ASSERT_TRUE(options_.set(*server::OptionTable::find(name), value).ok());
  }
  // In each kind of file the key k says which it is.
  void write_dump(const std::string& path = "d/dump.rdb") {
    disk().set_contents(path, dump_of("\0\x01k\x03rdb"sv));
  }
  void write_manifest() {
    disk().set_contents("d/redis.conf", "");
    disk().set_contents("d/appendonlydir/appendonly.aof.manifest", "file one seq 1 type i\n");
    disk().set_contents("d/appendonlydir/one", aof_of("SET k manifest"));
  }
  void write_single() { disk().set_contents("d/appendonly.aof", aof_of("SET k single")); }

  absl::Status start() {
    base::Progress progress(false);
    return server::import_at_first_start(*host_, options_, progress, [this] { return may_begin_; });
  }
  // Or the error.
  std::string imported(const std::string& directory = "d") {
    const absl::Status status = start();
    return status.ok() ? string_at(*imported_keyspace(disk(), directory), "k") : status.ToString();
  }
  absl::Status open_directory() {
    storage::Identity newborn;
    newborn.node = storage::NodeId{1};
    return storage::open_data_directory(disk(), "d", newborn, storage::newest_version(), true)
        .status();
  }
  storage::SimulatedDisk& disk() { return host_->disk; }

  std::unique_ptr<server::TestHost> host_ = std::make_unique<server::TestHost>();
  server::OptionTable options_;
  absl::Status may_begin_;
};

TEST_F(FirstStartTest, BothKindsOfFilesNeedTheOptionAppendonly) {
  write_dump();
  write_manifest();
  EXPECT_THAT(imported(), HasSubstr("two sources of data, d/dump.rdb and d/appendonlydir/"));
  EXPECT_FALSE(disk().exists("d/identity"));
  set("appendonly", "no");
  EXPECT_EQ(imported(), "rdb");
  EXPECT_THAT(host_->log_lines,
              Contains(HasSubstr("not read: d/appendonlydir/appendonly.aof.manifest")));
}

TEST_F(FirstStartTest, WithAppendonlyTheManifestCounts) {
  write_dump();
  write_manifest();
  write_single();
  set("appendonly", "yes");
  EXPECT_EQ(imported(), "manifest");
  EXPECT_THAT(host_->log_lines, Contains(HasSubstr("not read: d/dump.rdb")));
}

TEST_F(FirstStartTest, TheSingleFileCountsUntilRedisHasMovedIt) {
  write_single();
  disk().set_contents("d/appendonlydir/appendonly.aof.manifest",
                      "file appendonly.aof seq 1 type b\n");
  EXPECT_EQ(imported(), "single");
}

TEST_F(FirstStartTest, OptionsNameTheFilesAndTheirDirectory) {
  write_dump("redis/6380.rdb");
  set("import-dir", "nowhere");
  EXPECT_THAT(imported(), HasSubstr("nowhere: no such directory"));
  set("import-dir", "redis");
  ASSERT_TRUE(start().ok());
  EXPECT_THAT(host_->log_lines, ElementsAre(HasSubstr("not read: redis/6380.rdb")));
  EXPECT_THAT(host_->log_lines, ElementsAre(HasSubstr("data in d (docs/migrate/importing.md")));
  EXPECT_THAT(host_->log_lines, ElementsAre(HasSubstr("Keep Redis's files")));
  set("dbfilename", "6380.rdb");
  EXPECT_EQ(imported(), "rdb");
}

TEST_F(FirstStartTest, WithoutADirectoryInTheOptionsTheWorkingDirectoryCounts) {
  write_dump("./dump.rdb");
  ASSERT_TRUE(start().ok());
  EXPECT_FALSE(disk().exists("d/identity"));
  options_ = {};
  EXPECT_EQ(imported("./data"), "rdb");
}

TEST_F(FirstStartTest, AddingOrDroppingDirDoesNotBringBackRedissOldData) {
  write_dump("./dump.rdb");
  options_ = {};
  ASSERT_EQ(imported("./data"), "rdb");
  set("data-dir", ".");
  options_.set_data_dir_shared(true);
  EXPECT_THAT(imported("."), HasSubstr("not starting anew in .: kvorum's data is in ./data;"));
  ASSERT_TRUE(disk().remove("./data/identity").ok());
  ASSERT_EQ(imported("."), "rdb");
  options_ = {};
  EXPECT_THAT(imported("./data"), HasSubstr("anew in ./data: kvorum's data is in .;"));
}

TEST_F(FirstStartTest, DroppingDirDoesNotStartEmptyBelowTheData) {
  write_dump("./dump.rdb");
  set("data-dir", ".");
  options_.set_data_dir_shared(true);
  ASSERT_EQ(imported("."), "rdb");
  ASSERT_TRUE(disk().remove("./dump.rdb").ok());
  options_ = {};
  EXPECT_THAT(start().ToString(), HasSubstr("anew in ./data: kvorum's data is in .;"));
  options_.set_origin(*server::OptionTable::find("data-dir"), {"--data-dir"});
  EXPECT_TRUE(start().ok());
}

TEST_F(FirstStartTest, AServerWithAnotherDbfilenameDoesNotTakeOverTheDirectory) {
  const auto claim = [&] { return server::claim_directory(disk(), options_.values()).ToString(); };
  write_dump();
  write_dump("d/b.rdb");
  options_.set_data_dir_shared(true);
  ASSERT_EQ(imported(), "rdb");
  set("dbfilename", "b.rdb");
  EXPECT_THAT(claim(), HasSubstr("d has the data of another server, whose file names are dump."));
  set("dbfilename", "dump.rdb");
  set("appendfilename", "b.aof");
  EXPECT_THAT(claim(), HasSubstr("are dump.rdb appendonlydir/appendonly.aof;"));
  set("dbfilename", "b.rdb");
  disk().set_contents("d/kvorum-claim", "dump.r");  // cut short
  EXPECT_EQ(claim(), "OK");
  set("dbfilename", "dump.rdb");
  EXPECT_THAT(claim(), HasSubstr("whose file names are b.rdb"));

  const auto names = disk().list("d");
  for (const std::string& name : *names) {
    if (name == "identity" || name.starts_with("snapshot-")) {
      ASSERT_TRUE(disk().remove("d/" + name).ok());
    }
  }
  EXPECT_EQ(imported(), "rdb");
  EXPECT_EQ(claim(), "OK");
}

TEST_F(FirstStartTest, OnlyAServerThatHasNotRunInASharedDirectoryImportsFromIt) {
  write_dump();
  write_dump("d/b.rdb");
  options_.set_data_dir_shared(true);
  ASSERT_EQ(imported(), "rdb");
  options_.set_data_dir_shared(false);
  set("import-dir", "d");
  set("data-dir", "own");
  EXPECT_THAT(imported("own"), HasSubstr("not starting anew in own: kvorum's data is in d;"));
  set("dbfilename", "b.rdb");
  EXPECT_EQ(imported("own"), "rdb");
}

TEST_F(FirstStartTest, ItDoesNotStartEmptyBesideFilesThatDoNotCount) {
  write_dump();
  set("appendonly", "yes");
  EXPECT_THAT(imported(), HasSubstr("not starting empty beside d/dump.rdb: with appendonly yes"));
  ASSERT_TRUE(disk().remove("d/dump.rdb").ok());
  write_single();
  set("appendonly", "no");
  EXPECT_THAT(imported(), HasSubstr("not starting empty beside d/appendonly.aof"));
  EXPECT_THAT(*disk().list("d"), ElementsAre("appendonly.aof"));
}

TEST_F(FirstStartTest, PartsWithoutTheirManifestStopIt) {
  disk().set_contents("d/redis.conf", "");
  disk().set_contents("d/appendonlydir/appendonly.aof.1.incr.aof", aof_of("SET k v"));
  EXPECT_THAT(imported(), HasSubstr("appendonly.aof.manifest: not found"));
}

TEST_F(FirstStartTest, ANodeWithPeersImportsNothing) {
  write_dump();
  set("peers", "1=a:1,2=b:1,3=c:1");
  EXPECT_THAT(imported(), HasSubstr("a node with peers imports nothing"));
  EXPECT_THAT(*disk().list("d"), ElementsAre("dump.rdb"));
}

TEST_F(FirstStartTest, NothingIsImportedWhileRedisMayStillRun) {
  write_dump();
  may_begin_ = absl::UnavailableError("the port is in use");
  EXPECT_THAT(imported(), HasSubstr("the port is in use"));
  EXPECT_THAT(*disk().list("d"), ElementsAre("dump.rdb"));
}

TEST_F(FirstStartTest, ItDoesNotStartEmptyWhereARunningRedisMayYetSave) {
  may_begin_ = absl::UnavailableError("the port is in use");
  EXPECT_TRUE(start().ok());  // a plain data-dir is not Redis's
  options_.set_data_dir_shared(true);
  EXPECT_EQ(start(), may_begin_);
  options_.set_data_dir_shared(false);
  disk().set_contents("redis/redis.conf", "");
  set("import-dir", "redis");
  EXPECT_EQ(start(), may_begin_);
  options_ = {};
  disk().set_contents("./redis.conf", "");
  EXPECT_EQ(start(), may_begin_);
  write_dump("./dump.rdb");
  set("appendonly", "yes");
  EXPECT_EQ(start(), may_begin_);
  may_begin_ = absl::OkStatus();
  EXPECT_TRUE(start().ok());
}

TEST_F(FirstStartTest, OnlyTheToolTakesOverWhatTheToolHasBegun) {
  const auto begin_and_die = [this](bool first_start) {
    return storage::ImportDirectory(disk(), "d", first_start).begin(/*shared=*/false);
  };
  write_dump("redis/dump.rdb");
  set("import-dir", "redis");
  ASSERT_TRUE(begin_and_die(/*first_start=*/true).ok());
  ASSERT_TRUE(begin_and_die(/*first_start=*/false).ok());
  EXPECT_THAT(imported(), HasSubstr("has not finished; run kvorum-wal import again"));
  EXPECT_TRUE(disk().exists("d/importing"));
  EXPECT_FALSE(disk().exists("d/identity"));
  EXPECT_TRUE(begin_and_die(/*first_start=*/false).ok());
}

TEST_F(FirstStartTest, LaterStartsOnlySayThatTheFilesAreThere) {
  write_dump();
  ASSERT_EQ(imported(), "rdb");
  disk().set_contents("d/dump.rdb", dump_of("\0\x01k\x03new"sv));
  host_->log_lines.clear();
  EXPECT_EQ(imported(), "rdb");
  EXPECT_THAT(host_->log_lines, ElementsAre(HasSubstr("d/dump.rdb: only a first start imports")));
}

TEST_F(FirstStartTest, DataThatHasLostItsIdentityIsNotReplaced) {
  write_dump();
  ASSERT_EQ(imported(), "rdb");
  ASSERT_TRUE(disk().remove("d/identity").ok());
  const auto before = disk().list("d");
  EXPECT_THAT(imported(), HasSubstr("is not empty (snapshot-"));
  EXPECT_EQ(*disk().list("d"), *before);
}

TEST_F(FirstStartTest, WhatCannotBeTakenStopsItAndSaysHowToGoOn) {
  disk().set_contents("d/appendonly.aof", aof_of("SET k v;CF.ADD f x"));
  const std::string error = imported();
  EXPECT_THAT(error, HasSubstr("d/appendonly.aof: offset 27: CF.ADD cannot be imported"));
  EXPECT_THAT(error, HasSubstr("kvorum-wal import --skip-unsupported d/appendonly.aof d"));
  EXPECT_THAT(*disk().list("d"), ElementsAre("appendonly.aof"));
}

TEST_F(FirstStartTest, AFullDiskLeavesNothing) {
  write_dump();
  const uint64_t used = disk().used_bytes();
  uint64_t room = 0;
  for (;; room += 16) {
    disk().set_capacity(used + room);
    const absl::Status status = start();
    if (status.ok()) break;
    ASSERT_TRUE(absl::IsResourceExhausted(status)) << status;
    ASSERT_THAT(*disk().list("d"), ElementsAre("dump.rdb")) << room;
  }
  EXPECT_GT(room, 200U);
  EXPECT_EQ(imported(), "rdb");
}

// From the chosen call on nothing reaches the disk, as if the process had died there.
TEST_F(FirstStartTest, APowerCutAtAnyStepLeavesAllOrNothing) {
  std::mt19937_64 random(1);
  bool finished = false;
  for (int step = 0; !finished; ++step) {
    for (int round = 0; round < 4; ++round) {
      host_ = std::make_unique<server::TestHost>();
      write_dump();
      int calls = 0;
      disk().set_fault([&](storage::DiskOperation /*operation*/, const std::string& /*path*/) {
        return calls++ < step ? absl::OkStatus() : absl::InternalError("dead");
      });
      start().IgnoreError();
      finished = calls <= step;
      disk().set_fault(nullptr);
      disk().power_cut(random);
      ASSERT_EQ(imported(), "rdb") << "step " << step;
      ASSERT_TRUE(open_directory().ok()) << "step " << step;
      ASSERT_FALSE(disk().exists("d/importing"));
      ASSERT_EQ(disk().contents("d/dump.rdb"), dump_of("\0\x01k\x03rdb"sv));
    }
  }
}

}  // namespace
}  // namespace kvorum::tools
