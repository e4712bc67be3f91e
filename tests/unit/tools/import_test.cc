// A saved file becomes a directory with a sound snapshot, or nothing is left behind.
#include "tools/import.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "storage/disk/cluster_version.h"
#include "storage/log/identity.h"
#include "storage/snapshot/snapshot_loader.h"
#include "storage/snapshot/snapshot_reader.h"
#include "tests/support/simulated_disk.h"

namespace kvorum::tools {
namespace {

using testing::HasSubstr;
using namespace std::string_view_literals;

constexpr uint64_t kNowMs = 1'700'000'000'000;
// Without a checksum. A string, a string that expired in 1970, a hash in one piece and one that is
// not, and a set in database 2.
constexpr std::string_view kKeys =
    "\xfe\0\0\x01s\x01v\xfc\x01\0\0\0\0\0\0\0\0\x01x\x01v"
    "\x10\x01h\x0d\x0d\0\0\0\x02\0\x81\x66\x02\x81v\x02\xff\x04\x01H\x01\x01\x66\x01v"
    "\xfe\x02\x02\x01t\x01\x01m"sv;
constexpr std::string_view kOfModule = "\x07\x04json\x81\x45\xe2\x52\x38\xdf\x91\x2c\x03\0"sv;
constexpr std::string_view kEnd = "\xff\0\0\0\0\0\0\0\0"sv;

class ImportTest : public testing::Test {
 protected:
  ImportTest() {
    EXPECT_TRUE(disk_.create_directory("old").ok());
    options_.file = "old/dump.rdb";
    options_.to = "new";
    options_.now_ms = kNowMs;
    options_.incarnation.fill(7);
    options_.hash_seed = 5;
  }

  absl::Status import(std::string_view contents) {
    const std::string bytes = base::concat("REDIS0010", contents, kEnd);
    const std::array<std::string_view, 1> pieces = {bytes};
    EXPECT_TRUE((*storage::create_anew(disk_, options_.file))->write_at(0, pieces).ok());
    base::Progress progress(false);
    report_ = {};
    return import_file(disk_, options_, progress, report_);
  }
  void load(storage::Keyspace& keyspace) {
    const auto snapshots = storage::list_snapshots(disk_, "new");
    ASSERT_EQ(snapshots->size(), 1u);
    // The other nodes of a cluster have record 1 from its birth, and would not get the snapshot.
    EXPECT_GT(snapshots->front().lsn, storage::Lsn{1});
    const auto reader = storage::SnapshotReader::open(disk_, snapshots->front().path);
    ASSERT_TRUE(reader.ok()) << reader.status();
    storage::SnapshotLoader loader(keyspace, **reader);
    storage::SnapshotBlock block;
    while (*(*reader)->read_block(block)) ASSERT_TRUE(loader.add(block).ok());
    ASSERT_TRUE(loader.finish().ok());
  }
  void expect_nothing_is_left() {
    const auto names = disk_.list("new");
    EXPECT_TRUE(!names.ok() || names->empty());
  }

  storage::SimulatedDisk disk_;
  ImportOptions options_;
  ImportReport report_;
};

TEST_F(ImportTest, TheDirectoryHasWhatTheFileHas) {
  const absl::Status status = import(kKeys);
  ASSERT_TRUE(status.ok()) << status;
  const auto identity = storage::read_identity(disk_, "new");
  ASSERT_TRUE(identity.ok()) << identity.status();
  EXPECT_TRUE(identity->restored);
  EXPECT_EQ(identity->version, storage::newest_version());
  EXPECT_EQ(identity->incarnation, options_.incarnation);
  storage::Keyspace keyspace(identity->hash_seed);
  load(keyspace);
  EXPECT_EQ(keyspace.size(0), 3u);
  EXPECT_EQ(keyspace.find(0, "s")->string(), "v");
  for (const std::string_view hash : {"h", "H"}) {
    const auto field = keyspace.find(0, hash)->elements_by_name(5).find("f");
    ASSERT_FALSE(field.at_end());
    EXPECT_EQ(field.row().value, "v");
  }
  // OBJECT ENCODING answers as Redis did.
  EXPECT_FALSE(keyspace.find(0, "h")->raw());
  EXPECT_TRUE(keyspace.find(0, "H")->raw());
  EXPECT_EQ(keyspace.find(2, "t")->type(), storage::ValueType::kSet);
}

TEST_F(ImportTest, KeysThatHaveExpiredAreLeftOutOrStayForGood) {
  ASSERT_TRUE(import(kKeys).ok());
  EXPECT_EQ(report_.keys(), 4u);
  EXPECT_EQ(report_.databases[0].expired, 1u);
  options_.to = "kept";
  options_.keep_expired = true;
  ASSERT_TRUE(import(kKeys).ok());
  EXPECT_EQ(report_.keys(), 5u);
  EXPECT_EQ(report_.kept_expired, 1u);
}

// In the hash h, the field x expired in 1970 and y never does. The hash i has only x.
constexpr std::string_view kExpiredFields =
    "\x16\x01h\x02\x05\x01x\x01v\0\x01y\x01v\x16\x01i\x01\x05\x01x\x01v"sv;

TEST_F(ImportTest, ExpiredFieldsAreLeftOutAndTheHashWithTheLast) {
  ASSERT_TRUE(import(kExpiredFields).ok());
  EXPECT_THAT(report_.text(), HasSubstr("left out: expired hash fields: 2"));
  EXPECT_EQ(report_.databases[0].expired, 1u);
  storage::Keyspace keyspace(5);
  load(keyspace);
  ASSERT_EQ(keyspace.size(0), 1u);
  EXPECT_EQ(keyspace.find(0, "h")->elements(5).size(), 1u);
}

TEST_F(ImportTest, ExpiredFieldsStayForGoodIfAskedFor) {
  options_.keep_expired = true;
  ASSERT_TRUE(import(kExpiredFields).ok());
  EXPECT_EQ(report_.kept_expired_fields, 2u);
  storage::Keyspace keyspace(5);
  load(keyspace);
  ASSERT_EQ(keyspace.size(0), 2u);
  EXPECT_EQ(keyspace.find(0, "i")->elements(5).begin().row().expiry_ms, 0);
}

TEST_F(ImportTest, WhatIsNotSupportedIsLeftOutOnlyIfAskedFor) {
  const std::string contents = base::concat(kKeys, kOfModule);
  const absl::Status status = import(contents);
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              HasSubstr("not supported: 1 keys; --skip-unsupported imports the rest"));
  EXPECT_THAT(report_.text(),
              HasSubstr("module type ReJSON-RL: 1 keys, the first is db 2 \"json\""));
  expect_nothing_is_left();
  options_.skip_unsupported = true;
  EXPECT_TRUE(import(contents).ok());
  EXPECT_EQ(report_.keys(), 4u);
}

TEST_F(ImportTest, ADamagedFileLeavesNothingBehind) {
  const absl::Status status = import(base::concat(kKeys, "\x04\x01k\x01\x7f\xff"));
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_THAT(std::string(status.message()), HasSubstr("dump.rdb: offset "));
  expect_nothing_is_left();
  EXPECT_THAT(std::string(import(base::concat(kKeys, kKeys)).message()),
              HasSubstr("offset 66: has the key \"s\" twice in database 0"));
}

TEST_F(ImportTest, ADryRunWritesNothing) {
  options_.dry_run = true;
  ASSERT_TRUE(import(kKeys).ok());
  EXPECT_EQ(report_.keys(), 4u);
  expect_nothing_is_left();
}

}  // namespace
}  // namespace kvorum::tools
