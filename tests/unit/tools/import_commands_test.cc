// Append-only files in all their forms are replayed as Redis would, or the import says why not.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/text.h"
#include "server/import/aof_manifest.h"
#include "storage/types/stream/stream.h"
#include "tests/unit/tools/import_fixture.h"
#include "tools/import_output.h"

namespace kvorum::tools {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using namespace std::string_view_literals;

class ImportCommandsTest : public ImportFixture {
 protected:
  // Into a new directory each time.
  absl::Status replay(std::string_view commands) { return again(aof_of(commands)); }
  absl::Status again(std::string bytes) {
    options_.to += "x";
    return import_bytes(std::move(bytes));
  }
  void set(std::string_view name, std::string_view value) {
    ASSERT_TRUE(options_.settings.set(*server::OptionTable::find(name), value).ok());
  }
  void write_manifest() {
    disk_.set_contents("old/aof/a.manifest",
                       "file gone seq 1 type h\n"
                       "file \"a 1\" seq 2 type i startoffset 7\n"
                       "file base seq 2 type b\n"
                       "file a2 seq 3 type i\n");
    disk_.set_contents("old/aof/base", dump_of("\0\x01k\x01v"sv));
    disk_.set_contents("old/aof/a 1", aof_of("APPEND k 1;SELECT 3;SET k three"));
    disk_.set_contents("old/aof/a2", aof_of("APPEND k 2"));
  }
};

TEST_F(ImportCommandsTest, CommandsRunInTheirDatabases) {
  const std::string file = "#TS:1\r\n" +
                           aof_of("SELECT 2;SET a 1;INCR a;MULTI;RPUSH l x y;LPOP l") +
                           "#TS:2\r\n" + aof_of("SELECT 0;SET b 1;EXEC;BLPOP none 0;SWAPDB 0 1");
  ASSERT_TRUE(again(file).ok());
  const auto keyspace = load();
  EXPECT_EQ(string_at(*keyspace, "a", 2), "2");
  EXPECT_EQ(keyspace->find(2, "l")->elements(5).size(), 1U);
  EXPECT_EQ(string_at(*keyspace, "b", 1), "1");
  EXPECT_THAT(import_text(report_),
              HasSubstr("from an append-only file\ncommands replayed: 9\nkeys: 3"));
}

TEST_F(ImportCommandsTest, NothingExpiresBeforeTheLastCommand) {
  // In the dump, the key d expired in 1970.
  const std::string dump = dump_of("\xfc\x01\0\0\0\0\0\0\0\0\x01\x64\x01v"sv);
  ASSERT_TRUE(again(dump + aof_of("PERSIST d;SET a 1 PXAT 5;INCR a;PERSIST a;"
                                  "SET b 1;PEXPIREAT b 5;INCR b;PERSIST b;"
                                  "SET c 1;GETEX c PXAT 5;PERSIST c;SET gone 1 PXAT 5;INCR gone;"
                                  "HSET h f 1;HPEXPIREAT h 5 FIELDS 1 f;HINCRBY h f 1;"
                                  "HPERSIST h FIELDS 1 f;HSETEX h PXAT 5 FIELDS 2 g 1 gone 1;"
                                  "HPERSIST h FIELDS 1 g"))
                  .ok());
  const auto keyspace = load();
  EXPECT_EQ(string_at(*keyspace, "a"), "2");
  EXPECT_EQ(string_at(*keyspace, "b"), "2");
  EXPECT_EQ(string_at(*keyspace, "c"), "1");
  EXPECT_EQ(string_at(*keyspace, "d"), "v");
  EXPECT_EQ(string_at(*keyspace, "gone"), "(none)");
  const storage::Elements fields = keyspace->find(0, "h")->elements(5);
  EXPECT_EQ(fields.size(), 2U);
  EXPECT_EQ(fields.find("f").row().value, "2");
  EXPECT_EQ(report_.expired_keys(), 1U);
  EXPECT_EQ(report_.expired_fields, 1U);
}

// Redis writes an XADD that added something with its ID, and a duplicate with its `*`.
TEST_F(ImportCommandsTest, StreamCommandsMayHaveFormsThatClientsCannotSend) {
  const absl::Status status = replay(
      "XADD s IDMP p a 1-0 f v;XADD s IDMP p a * f v;XADD s IDMP p a 2-0 f v;"
      "XADD s IDMPAUTO p 3-0 f v;"
      "XADD t 1 f v;XADD t 2 f v;XADD t MAXLEN = 2 LIMIT 1 3 f v;XTRIM t MINID = 3 LIMIT 9;"
      "XDEL t 3;XSETID t 2");
  ASSERT_TRUE(status.ok()) << status;
  const auto keyspace = load();
  const storage::Stream& produced = keyspace->find(0, "s")->as<storage::Stream>();
  EXPECT_EQ(produced.length(), 3U);
  EXPECT_EQ(produced.find_token("p", "a").value_or(storage::StreamToken()).id.ms, 2U);
  const storage::Stream& trimmed = keyspace->find(0, "t")->as<storage::Stream>();
  EXPECT_EQ(trimmed.length(), 0U);
  EXPECT_EQ(trimmed.head().last_id.ms, 2U);
}

TEST_F(ImportCommandsTest, RelativeExpiriesCountFromTheImport) {
  ASSERT_TRUE(replay("SETEX a 10 v;SET b v;EXPIRE b 20;SET c v PX 30").ok());
  const auto keyspace = load();
  const auto now_ms = static_cast<int64_t>(kImportTimeMs);
  EXPECT_EQ(keyspace->find(0, "a")->expiry_ms(), now_ms + 10'000);
  EXPECT_EQ(keyspace->find(0, "b")->expiry_ms(), now_ms + 20'000);
  EXPECT_EQ(keyspace->find(0, "c")->expiry_ms(), now_ms + 30);
}

TEST_F(ImportCommandsTest, ScriptsAndFunctionsRunAgain) {
  ASSERT_TRUE(replay("SCRIPT LOAD return~1;EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 0;"
                     "EVAL redis.call('PUBLISH','c','m')~redis.call('INCRBY',KEYS[1],7) 1 a;"
                     "FUNCTION LOAD #!lua~name=l\nredis.register_function('f',function(k)~"
                     "redis.call('INCR',k[1])~end);FCALL f 1 a")
                  .ok());
  EXPECT_EQ(string_at(*load(), "a"), "8");
  EXPECT_EQ(report_.libraries, 1U);
  EXPECT_THAT(report_.warnings, ElementsAre(HasSubstr("3 scripts were run again")));
}

TEST_F(ImportCommandsTest, ARenamedCommandMayComeUnderEitherName) {
  options_.settings.set_command_names({{"incr", ""}, {"secret", "incr"}});
  ASSERT_TRUE(replay("SECRET a;INCR a").ok());
  EXPECT_EQ(string_at(*load(), "a"), "2");
}

TEST_F(ImportCommandsTest, AnEndlessScriptMeetsItsLimit) {
  set("script-time-limit-ms", "10");
  options_.skip_unsupported = true;
  EXPECT_THAT(replay("EVAL while~true~do~end 0").ToString(), HasSubstr("script-time-limit-ms"));
}

TEST_F(ImportCommandsTest, AScriptThatPilesUpMemoryIsStoppedWithinAFewCommands) {
  uint64_t looks = 0;
  options_.allocated_bytes = [&looks] { return ++looks << 30; };
  options_.skip_unsupported = true;
  // Too short for any check that goes by time or by instructions.
  EXPECT_THAT(replay("EVAL for~i=1,10~do~redis.pcall('INCR','k')~end 0").ToString(),
              HasSubstr("script-memory-limit"));
  expect_nothing_is_left();
}

TEST_F(ImportCommandsTest, AScriptIsNotChargedWithTheMemoryOfEarlierOnes) {
  uint64_t looks = 0;
  options_.allocated_bytes = [&looks] { return ++looks << 30; };
  std::string file;
  for (int i = 0; i < 10; ++i) file += aof_of("EVAL redis.call('INCR','k') 0");
  const absl::Status status = again(file);
  ASSERT_TRUE(status.ok()) << status;
  EXPECT_EQ(string_at(*load(), "k"), "10");
}

TEST_F(ImportCommandsTest, TheLimitOfAnExactTrimIsIgnored) {
  const absl::Status status = replay(
      "XADD s 1-1 a 1;XADD s 2-1 a 2;XADD s MAXLEN = 1 LIMIT 1 3-1 a 3;"
      "XADD t 1-1 a 1;XADD t 2-1 a 2;XADD t 3-1 a 3;XTRIM t MINID = 3-1 LIMIT 1");
  ASSERT_TRUE(status.ok()) << status;
  const auto keyspace = load();
  EXPECT_EQ(keyspace->find(0, "s")->as<storage::Stream>().length(), 1U);
  EXPECT_EQ(keyspace->find(0, "t")->as<storage::Stream>().length(), 1U);
}

TEST_F(ImportCommandsTest, StringsMayGrowBeyondMaxBulkBytes) {
  set("max-bulk-bytes", "1mb");
  const absl::Status status = replay("SETRANGE k 2000000 x;APPEND k y");
  ASSERT_TRUE(status.ok()) << status;
  EXPECT_EQ(string_at(*load(), "k").size(), 2'000'002U);
}

TEST_F(ImportCommandsTest, ABaseFileThatIsNoDumpIsDamage) {
  disk_.set_contents("old/aof/a.manifest", "file a.1.base.rdb seq 1 type b\n");
  for (const std::string& bytes : {std::string(), std::string("RED"), aof_of("SET k v")}) {
    disk_.set_contents("old/aof/a.1.base.rdb", bytes);
    const absl::Status status = import_path("old/aof");
    EXPECT_TRUE(absl::IsDataLoss(status)) << status;
    EXPECT_THAT(status.ToString(), HasSubstr("a.1.base.rdb: the manifest's base file is "));
    expect_nothing_is_left();
  }
  disk_.set_contents("old/aof/a.1.base.rdb", dump_of(""));
  EXPECT_TRUE(import_path("old/aof").ok());
}

TEST_F(ImportCommandsTest, EveryCutLeavesWholeCommandsAndTransactions) {
  const std::string first = aof_of("SET a 1");
  const std::string file = first + aof_of("MULTI;INCR a;FLUSHALL;SET b 1;EXEC");
  for (size_t size = first.size() + 1; size < file.size(); ++size) {
    ASSERT_TRUE(again(file.substr(0, size)).ok()) << size;
    const auto keyspace = load();
    EXPECT_EQ(string_at(*keyspace, "a") + string_at(*keyspace, "b"), "1(none)") << size;
    EXPECT_THAT(
        report_.warnings,
        ElementsAre(HasSubstr(base::concat("is cut short: its ", size - first.size(), " bytes"))));
    EXPECT_THAT(report_.warnings, ElementsAre(HasSubstr("old/file: offset 27: the last ")));
  }
  ASSERT_TRUE(again(file).ok());
  EXPECT_EQ(string_at(*load(), "b"), "1");
  EXPECT_THAT(report_.warnings, IsEmpty());
  set("aof-load-truncated", "no");
  EXPECT_THAT(again(file.substr(0, 30)).ToString(), HasSubstr("aof-load-truncated is no"));
}

TEST_F(ImportCommandsTest, ACommandThatCannotBeTakenIsNamedWithItsPlace) {
  const absl::Status status = replay("SET a x;topk.add secret $ 1");
  EXPECT_TRUE(absl::IsFailedPrecondition(status));
  EXPECT_EQ(
      status.message(),
      "old/file: offset 27: TOPK.ADD cannot be imported: kvorum has no such command for data; "
      "--skip-unsupported imports the rest");
  expect_nothing_is_left();
  EXPECT_THAT(replay("SET a x;MULTI;INCR a;EXEC").ToString(),
              HasSubstr("offset 42: INCR cannot be imported: ERR value is not an integer"));
  EXPECT_THAT(replay("SET a").ToString(), HasSubstr("wrong number of arguments"));
  EXPECT_THAT(replay("SELECT 16;SET a 1").ToString(), HasSubstr("a database above 15"));
}

TEST_F(ImportCommandsTest, NoCommandReachesTheServer) {
  for (const std::string_view command :
       {"SHUTDOWN", "CONFIG SET port 1", "BGSAVE", "INFO", "WAIT 1 0", "SCRIPT KILL",
        "FUNCTION STATS", "SUBSCRIBE c", "MEMBER LIST", "ONCE id SET a 1",
        "EVAL redis.call('INFO') 0"}) {
    EXPECT_THAT(replay(command).ToString(), HasSubstr("cannot be imported")) << command;
  }
}

TEST_F(ImportCommandsTest, CommandsAreLeftOutOnlyIfAskedFor) {
  options_.skip_unsupported = true;
  ASSERT_TRUE(
      replay("SET gone 1;SELECT 20;SET a 1;FLUSHALL;SELECT 0;ARSET r 0 x;ARSET r 1 y;SET b 1")
          .ok());
  EXPECT_EQ(report_.keys(), 1U);
  EXPECT_EQ(string_at(*load(), "b"), "1");
  EXPECT_THAT(import_text(report_),
              HasSubstr("left out: ARSET: 2 commands, the first is old/file"));
  EXPECT_EQ(report_.skipped["SET"].count, 1U);
}

TEST_F(ImportCommandsTest, DamageIsNotTakenForACut) {
  const std::string one = aof_of("SET a 1");
  for (const std::string& damage : {std::string(100, '\0'), std::string("SET a 2\r\n"),
                                    std::string("*1\r\n$1\r\nabc\r\n"), std::string("*0\r\n")}) {
    const absl::Status status = again(base::concat(one, damage, one));
    EXPECT_TRUE(absl::IsDataLoss(status)) << status;
    EXPECT_THAT(status.ToString(), HasSubstr("old/file: offset "));
    expect_nothing_is_left();
  }
}

TEST_F(ImportCommandsTest, TheFilesOfAManifestAreReadInOrderEachFromDatabaseZero) {
  write_manifest();
  for (const std::string path : {"old/aof", "old/aof/", "old/aof/a.manifest"}) {
    options_.to += "x";
    ASSERT_TRUE(import_path(path).ok()) << path;
    const auto keyspace = load();
    EXPECT_EQ(string_at(*keyspace, "k"), "v12");
    EXPECT_EQ(string_at(*keyspace, "k", 3), "three");
  }
}

TEST_F(ImportCommandsTest, OnlyTheLastFileMayBeCutShortAndNoneMissing) {
  write_manifest();
  options_.dry_run = true;
  disk_.set_contents("old/aof/a2", "*1\r\n$");
  EXPECT_TRUE(import_path("old/aof").ok());
  disk_.set_contents("old/aof/a2", "");
  EXPECT_TRUE(import_path("old/aof").ok());
  ASSERT_TRUE(disk_.remove("old/aof/a2").ok());
  EXPECT_THAT(import_path("old/aof").ToString(), HasSubstr("old/aof/a2: not found"));
  disk_.set_contents("old/aof/a 1", "*1\r\n$");
  EXPECT_THAT(import_path("old/aof").ToString(),
              HasSubstr("cut short, and it is not the last file"));
}

TEST_F(ImportCommandsTest, OfRedissDirectoryTheOnlyKindOfFileIsTaken) {
  options_.dry_run = true;
  disk_.set_contents("old/redis.conf", "");
  EXPECT_THAT(import_path("old").ToString(), HasSubstr("old: has no manifest"));
  disk_.set_contents("old/appendonly.aof", aof_of("SET a 1"));
  ASSERT_TRUE(import_path("old").ok());
  EXPECT_EQ(report_.keys(), 1U);
  disk_.set_contents("old/dump.rdb", dump_of(""));
  EXPECT_THAT(import_path("old").ToString(), HasSubstr("name the one to import"));
}

TEST(AofManifestTest, WhatIsWrongIsNamedWithItsLine) {
  const auto error = [](std::string_view second_line) {
    const std::string text = base::concat("file a seq 2 type i\n", second_line);
    return std::string(server::parse_aof_manifest(text).status().message());
  };
  EXPECT_EQ(error("# a comment"), "");
  EXPECT_EQ(error("file b seq 3 type i"), "line 2: cut short");
  EXPECT_EQ(error("file b seq 2 type i\n"), "line 2: seq is out of order");
  EXPECT_EQ(error("file a seq 3 type i\n"), "line 2: the same file twice");
  EXPECT_EQ(error("file ../b seq 3 type i\n"), "line 2: a path in place of a file's name");
  EXPECT_EQ(error("file b seq 3 type x\n"), "line 2: unknown file type");
  EXPECT_EQ(error("file b seq x type i\n"), "line 2: no file, or no valid seq");
  EXPECT_EQ(error("file \"b seq 3 type i\n"), "line 2: not pairs of a name and a value");
  EXPECT_EQ(error("file b seq 1 type b\nfile c seq 2 type b\n"), "line 3: a second base file");
  EXPECT_EQ(error(std::string(server::kMaxManifestBytes, '#')), "longer than 1048576 bytes");
  EXPECT_EQ(server::parse_aof_manifest("").status().message(), "names no file");
}

}  // namespace
}  // namespace kvorum::tools
