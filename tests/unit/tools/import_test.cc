// A saved file becomes a directory with a sound snapshot, or nothing is left behind.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <string>
#include <string_view>

#include "base/text.h"
#include "storage/disk/byte_order.h"
#include "storage/disk/cluster_version.h"
#include "storage/log/identity.h"
#include "storage/rdb/crc64.h"
#include "tests/unit/tools/import_fixture.h"
#include "tools/import_output.h"

namespace kvorum::tools {
namespace {

using testing::HasSubstr;
using namespace std::string_view_literals;

// Without a checksum. A string, a string that expired in 1970, a hash in one piece and one that is
// not, and a set in database 2.
constexpr std::string_view kKeys =
    "\xfe\0\0\x01s\x01v\xfc\x01\0\0\0\0\0\0\0\0\x01x\x01v"
    "\x10\x01h\x0d\x0d\0\0\0\x02\0\x81\x66\x02\x81v\x02\xff\x04\x01H\x01\x01\x66\x01v"
    "\xfe\x02\x02\x01t\x01\x01m"sv;
constexpr std::string_view kOfModule = "\x07\x04json\x81\x45\xe2\x52\x38\xdf\x91\x2c\x02\0"sv;

class ImportTest : public ImportFixture {
 protected:
  absl::Status import(std::string_view contents) {
    return import_bytes(dump_of(contents), "old/dump.rdb");
  }
};

TEST_F(ImportTest, AScoreOfZeroKeepsItsSign) {
  // In a skiplist, and as text in a listpack.
  const absl::Status status = import(
      "\x05\x01z\x01\x01m\0\0\0\0\0\0\0\x80"
      "\x11\x01p\x0e\x0e\0\0\0\x02\0\x81m\x02\x82-0\x03\xff"sv);
  ASSERT_TRUE(status.ok()) << status;
  const auto keyspace = load();
  for (const std::string_view key : {"z", "p"}) {
    const auto members = keyspace->find(0, key)->elements_by_name(5);
    const auto member = members.find("m");
    ASSERT_FALSE(member.at_end()) << key;
    EXPECT_EQ(member.row().score, 0.0) << key;
    EXPECT_TRUE(std::signbit(member.row().score)) << key;
  }
}

TEST_F(ImportTest, TheDirectoryHasWhatTheFileHas) {
  const absl::Status status = import(kKeys);
  ASSERT_TRUE(status.ok()) << status;
  const auto identity = storage::read_identity(disk_, "new");
  ASSERT_TRUE(identity.ok()) << identity.status();
  EXPECT_TRUE(identity->restored);
  EXPECT_EQ(identity->version, storage::newest_version());
  EXPECT_EQ(identity->incarnation, options_.incarnation);
  const auto keyspace = load();
  EXPECT_EQ(keyspace->size(0), 3u);
  EXPECT_EQ(keyspace->find(0, "s")->string(), "v");
  for (const std::string_view hash : {"h", "H"}) {
    const auto field = keyspace->find(0, hash)->elements_by_name(5).find("f");
    ASSERT_FALSE(field.at_end());
    EXPECT_EQ(field.row().value, "v");
  }
  // OBJECT ENCODING answers as Redis did.
  EXPECT_FALSE(keyspace->find(0, "h")->raw());
  EXPECT_TRUE(keyspace->find(0, "H")->raw());
  EXPECT_EQ(keyspace->find(2, "t")->type(), storage::ValueType::kSet);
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
  EXPECT_THAT(import_text(report_), HasSubstr("left out: expired hash fields: 2"));
  EXPECT_EQ(report_.databases[0].expired, 1u);
  const auto keyspace = load();
  ASSERT_EQ(keyspace->size(0), 1u);
  EXPECT_EQ(keyspace->find(0, "h")->elements(5).size(), 1u);
}

TEST_F(ImportTest, ExpiredFieldsStayForGoodIfAskedFor) {
  options_.keep_expired = true;
  ASSERT_TRUE(import(kExpiredFields).ok());
  EXPECT_EQ(report_.kept_expired_fields, 2u);
  const auto keyspace = load();
  ASSERT_EQ(keyspace->size(0), 2u);
  EXPECT_EQ(keyspace->find(0, "i")->elements(5).begin().row().expiry_ms, 0);
}

TEST_F(ImportTest, WhatIsNotSupportedIsLeftOutOnlyIfAskedFor) {
  const std::string contents = base::concat(kKeys, kOfModule);
  const absl::Status status = import(contents);
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              HasSubstr("not supported: 1 keys; --skip-unsupported imports the rest"));
  EXPECT_THAT(import_text(report_),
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

TEST_F(ImportTest, ADryRunCountsMoreThanItHolds) {
  const std::string value = base::concat("\x80\0\x10\0\0"sv, std::string(1 << 20, 'v'));
  std::string contents(kKeys);
  for (char name = '0'; name < '0' + 70; ++name)
    contents += base::concat("\0\x02k"sv, std::string(1, name), value);
  options_.dry_run = true;
  ASSERT_TRUE(import(contents).ok());
  EXPECT_EQ(report_.keys(), 74u);
  EXPECT_EQ(report_.expired_keys(), 1u);
  const std::string with_commands = dump_of(contents) + aof_of("DEL s");
  EXPECT_THAT(import_bytes(with_commands).ToString(), HasSubstr("a name that ends in .aof"));
  ASSERT_TRUE(import_bytes(with_commands, "old/file.aof").ok());
  EXPECT_EQ(report_.keys(), 73u);
}

TEST_F(ImportTest, WhatFollowsTheEndIsPassedOverIfTheChecksumIsRight) {
  std::string checked = dump_of(kKeys);
  const size_t end = checked.size() - 8;
  storage::store_little_endian(&checked[end], storage::crc64(checked.substr(0, end)));
  const std::string mark = "0123456789abcdef0123456789abcdef01234567";  // of redis-cli --rdb -
  options_.dry_run = true;
  for (const std::string& file : {checked, dump_of(kKeys)}) {
    ASSERT_TRUE(import_bytes(file + mark).ok());
    EXPECT_EQ(report_.keys(), 4u);
    EXPECT_THAT(report_.warnings, testing::IsEmpty());
  }
  ASSERT_TRUE(import_bytes(checked + "more").ok());
  EXPECT_THAT(report_.warnings, testing::ElementsAre(HasSubstr("the 4 bytes after the end")));
  EXPECT_TRUE(absl::IsDataLoss(import_bytes(dump_of(kKeys) + "more")));
  EXPECT_TRUE(absl::IsDataLoss(import_bytes(checked + checked)));
}

TEST_F(ImportTest, OtherFilesAreNamedForWhatTheyAre) {
  EXPECT_THAT(import_bytes("").ToString(), HasSubstr("has saved: it is empty"));
  EXPECT_THAT(import_bytes("# redis.conf\n").ToString(), HasSubstr("not a file that Redis"));
  EXPECT_THAT(import_bytes("\x28\xb5\x2f\xfd...").ToString(), HasSubstr("compressed with zstd"));
  const absl::Status status = import("\x6b\x7f\xff");
  EXPECT_TRUE(absl::IsFailedPrecondition(status));
  EXPECT_THAT(status.ToString(),
              HasSubstr("offset 9: not supported: the mark 107 of Redis Enterprise"));
  expect_nothing_is_left();
}

TEST_F(ImportTest, AStreamWithAWrongLengthIsCorrected) {
  // No node, the length 2, the last ID 5-0, no group.
  ASSERT_TRUE(import("\x0f\x01s\0\x02\x05\0\0"sv).ok());
  EXPECT_THAT(report_.warnings,
              testing::ElementsAre(HasSubstr("db 0 \"s\" is a stream with a wrong length")));
  EXPECT_EQ(report_.types.at(static_cast<size_t>(storage::ValueType::kStream)), 1u);
}

std::string library_in_dump(std::string_view code) {
  return base::concat("\xf5\x40", std::string(1, static_cast<char>(code.size())), code);
}

TEST_F(ImportTest, ALibraryThatDoesNotLoadIsNamed) {
  const std::string contents =
      library_in_dump("#!lua name=good\nredis.register_function('f', function() end)") +
      library_in_dump("#!lua name=bad\nnowhere.register_function()") +
      library_in_dump("#!js name=other\n");
  EXPECT_THAT(import(contents).ToString(), HasSubstr("not supported: 2 libraries"));
  EXPECT_THAT(report_.failed_libraries,
              testing::ElementsAre(testing::AllOf(HasSubstr("name=bad"), HasSubstr("nowhere")),
                                   HasSubstr("name=other")));
  expect_nothing_is_left();
  options_.skip_unsupported = true;
  ASSERT_TRUE(import(contents).ok());
  EXPECT_EQ(report_.libraries, 1u);
}

TEST_F(ImportTest, TheDirectoryIsNewAFreshVolumeOrRedissOwn) {
  disk_.set_contents("new/lost+found", "");
  ASSERT_TRUE(import(kKeys).ok());
  EXPECT_TRUE(absl::IsAlreadyExists(import(kKeys)));
  EXPECT_EQ(load()->size(0), 3u);

  options_.to = "other";
  disk_.set_contents("other/holiday.jpg", "x");
  EXPECT_THAT(import(kKeys).ToString(), HasSubstr("exists and is not empty (holiday.jpg)"));
  EXPECT_THAT(*disk_.list("other"), testing::ElementsAre("holiday.jpg"));
  disk_.set_contents("other/dump.rdb", "of another server");
  EXPECT_THAT(import(kKeys).ToString(), HasSubstr("exists and is not empty"));

  options_.to = "old";
  disk_.set_contents("old/redis.conf", "x");
  EXPECT_FALSE(import(kOfModule).ok());
  EXPECT_THAT(*disk_.list("old"), testing::ElementsAre("dump.rdb", "redis.conf"));
  ASSERT_TRUE(import(kKeys).ok());
  EXPECT_EQ(load()->size(0), 3u);
}

}  // namespace
}  // namespace kvorum::tools
