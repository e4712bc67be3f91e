// Files in Redis's syntax.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/engine/option_changes.h"
#include "server/engine/options/without_meaning.h"
#include "server/shell/start_report.h"
#include "tests/unit/shell/config_directory.h"

namespace kvorum::server {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class RedisConf : public ConfigDirectory {};

TEST_F(RedisConf, QuotesEscapesUnitsAndAnyLetterCase) {
  ASSERT_EQ(start_with("  # it's a comment\n\n\tPort\t7000  \nMAXMEMORY 2Gb\n"
                       "maxmemory-policy AllKeys-LRU\nrequirepass \"a \\\"b\\\" \\x00\\n#\"\n"
                       "logfile 'it\\'s \\n'\nappendfsync NO\nhash-max-ziplist-entries 7\n"
                       "unixsocketperm 770\nsegment-size 1mb\nappendonly YES\n"),
            "");
  EXPECT_EQ(value("port"), "7000");
  EXPECT_EQ(value("maxmemory"), "2147483648");
  EXPECT_EQ(value("maxmemory-policy"), "allkeys-lru");
  EXPECT_EQ(value("requirepass"), std::string("a \"b\" \0\n#", 9));
  EXPECT_EQ(value("log-file"), "it's \\n");
  EXPECT_EQ(value("fsync"), "never");
  EXPECT_EQ(value("hash-max-listpack-entries"), "7");
  EXPECT_EQ(options.values().unix_socket_permissions, 0770);
  EXPECT_EQ(value("segment-size"), "1048576");
}

TEST_F(RedisConf, ThePasswordIsReadHoweverTheFileWasSaved) {
  for (const char* text : {"# a\r\nrequirepass s\r\n", "# a\rrequirepass s\r", "# a\nrequirepass s",
                           "\xef\xbb\xbfrequirepass s\n", "\xef\xbb\xbf# a\nrequirepass s\n",
                           "# \xe4\nrequirepass s \n\n"}) {
    EXPECT_EQ(start_with(text), "") << text;
    EXPECT_EQ(value("requirepass"), "s") << text;
  }
  EXPECT_THAT(start_with(std::string_view("\xff\xfe#\0 \0\n\0", 8)),
              testing::AllOf(StartsWith("r.conf:1: "), HasSubstr("UTF-16")));
}

TEST_F(RedisConf, AnEmptyFileMeansTheDefaults) {
  EXPECT_EQ(start_with(""), "");
  EXPECT_EQ(value("bind"), "* -::*");
  EXPECT_EQ(value("protected-mode"), "yes");
  EXPECT_EQ(start({"--config", "r.conf"}), "");
  EXPECT_EQ(value("bind"), "-127.0.0.1 -::1");
}

TEST_F(RedisConf, AMistakeIsNamedWithFileAndLine) {
  EXPECT_EQ(start_with("\r\nrequirepas x\r\n"),
            "r.conf:2: unknown directive 'requirepas'; did you mean 'requirepass'?");
  EXPECT_THAT(start_with("cluster-secrte x"), HasSubstr("did you mean 'cluster-secret'?"));
  EXPECT_EQ(start_with("port"), "r.conf:1: port: it needs a value");
  EXPECT_EQ(start_with("port x"), "r.conf:1: port: argument couldn't be parsed into an integer");
  EXPECT_EQ(start_with("requirepass two words"), "r.conf:1: requirepass: it takes one value");
  EXPECT_THAT(start_with("requirepass \"open"), StartsWith("r.conf:1: unbalanced quotes"));
  EXPECT_THAT(start_with("port 1 # old"), HasSubstr("a comment needs a line of its own"));
  EXPECT_THAT(start_with("bind ::1 # old"), HasSubstr("a comment needs a line of its own"));
  EXPECT_EQ(start_with("pidfile \"a\\x00b\""), "r.conf:1: pidfile: the value has a zero byte");
  EXPECT_THAT(start_with("save 60"), StartsWith("r.conf:1: save: "));
  EXPECT_THAT(start_with("client-output-buffer-limit master 0 0 0"), StartsWith("r.conf:1: "));
}

TEST_F(RedisConf, APasswordThatIsJoinedToItsNameIsNotShown) {
  EXPECT_EQ(start_with("requirepass=S3cret"),
            "r.conf:1: unknown directive 'requirepass...'; did you mean 'requirepass'?");
  EXPECT_EQ(start_with("masterauth:S3cret"),
            "r.conf:1: unknown directive 'masterauth...'; did you mean 'masterauth'?");
  EXPECT_THAT(start_with("tls-key-file-pass=S3cret"),
              StartsWith("r.conf:1: unknown directive 'tls-key-file-pass...'"));
}

TEST_F(RedisConf, ABadValueThatAReleaseIgnoredOnlyWarns) {
  for (const char* line :
       {"syslog-facility daemon", "oom-score-adj-values 1 2", "slave-priority -1",
        "shutdown-on-sigterm save nosave", "shutdown-on-sigint later"}) {
    ASSERT_EQ(start_with(line), "") << line;
    EXPECT_THAT(command_line.notes.warnings, ElementsAre(HasSubstr("ignored: "))) << line;
  }
}

TEST_F(RedisConf, NoOptionIsListedAsWithoutMeaning) {
  for (const std::string_view name : directives_without_meaning()) {
    EXPECT_EQ(OptionTable::find(name), nullptr) << name;
  }
}

TEST_F(RedisConf, AFileInTheOtherSyntaxIsToldHowItIsGiven) {
  EXPECT_THAT(start_with("[node]\nport = 1\n"), HasSubstr("a TOML file needs --config"));
  put("r.conf", "port 1\n");
  EXPECT_THAT(start({"--config", "r.conf"}), HasSubstr("without --config"));
  put("n.toml", "[node]\nport = 1\n");
  EXPECT_EQ(start({"n.toml"}), "");
  EXPECT_EQ(value("port"), "1");
}

TEST_F(RedisConf, TheEndingOfAFileCountsInAnyCase) {
  put("n.TOML", "[node]\nport = 1\n");
  EXPECT_EQ(start({"n.TOML"}), "");
  EXPECT_EQ(value("port"), "1");
  put("r.Conf", "port 1\n");
  EXPECT_THAT(start({"--config", "r.Conf"}), HasSubstr("without --config"));
}

TEST_F(RedisConf, SaveAndPeersAddUpAndTheLastBindCounts) {
  put("r.conf",
      "save 1 1\nsave \"\"\nsave 900 1\nsave 300 10 60 10000\nbind 10.0.0.1\nbind 127.0.0.1 -::1\n"
      "cluster-id c\npeers 1=a:1\npeers 2=b:2 3=c:3\n");
  ASSERT_EQ(start({"r.conf", "--save", "5", "6"}), "");
  EXPECT_EQ(fixed_values(options.values())["save"], "900 1 300 10 60 10000 5 6");
  EXPECT_EQ(value("bind"), "127.0.0.1 -::1");
  EXPECT_EQ(value("peers"), "1=a:1 2=b:2 3=c:3");
  ASSERT_EQ(start({"r.conf", "--bind", "::1", "--save", ""}), "");
  EXPECT_EQ(fixed_values(options.values())["save"], "");
  EXPECT_EQ(value("bind"), "::1");
}

TEST_F(RedisConf, LimitsAreMappedAndWhatIsLeftIsNamedOnce) {
  ASSERT_EQ(start_with("hz 10\nclient-output-buffer-limit normal 1mb 0 0\nHZ 20\n"
                       "client-output-buffer-limit pubsub 2mb 1mb 60 slave 1 1 1\n"
                       "auto-aof-rewrite-min-size 64mb\ntcp-backlog 65536\nrdma-port 0\n"
                       "oom-score-adj-values 0 200 800\nreplicaof NO ONE\n"),
            "");
  EXPECT_EQ(value("max-output-bytes"), "1048576");
  EXPECT_EQ(value("max-pubsub-output-bytes"), "2097152");
  EXPECT_EQ(value("snapshot-wal-size"), "67108864");
  EXPECT_EQ(value("tcp-backlog"), "65535");
  EXPECT_THAT(command_line.notes.warnings,
              ElementsAre("r.conf:6: tcp-backlog: beyond the range of this option, using 65535"));
  EXPECT_THAT(command_line.notes.without_meaning,
              ElementsAre("hz", "client-output-buffer-limit (soft limits)",
                          "client-output-buffer-limit (of replicas)", "rdma-port"));
  ASSERT_EQ(start_with("auto-aof-rewrite-percentage 0\nauto-aof-rewrite-min-size 64mb\n"), "");
  EXPECT_EQ(value("snapshot-wal-size"), "0");
}

TEST_F(RedisConf, TheModulesOfRedisStackAndValkeyAndTheirOptionsAreAccepted) {
  for (const char* line :
       {"loadmodule /usr/lib/librejson.so", "loadmodule /usr/lib/valkey/libjson.so",
        "loadmodule libvalkey_bloom.so", "loadmodule libsearch.so", "loadmodule rediscompat.so",
        "loadmodule redisgears.so v8-plugin-path plugin.so", "loadmodule redisgraph.so",
        "loadmodule rejson.Linux-x86_64.2.6.so", "bf-error-rate 0.001", "cf-bucket-size 4",
        "search-timeout 500", "ts-retention-policy 0", "bf.bloom-capacity 100",
        "json.max-path-limit 128"}) {
    EXPECT_EQ(start_with(line), "") << line;
  }
  EXPECT_THAT(start_with("bf-error-rate"), HasSubstr("needs a value"));
  EXPECT_THAT(start_with("searchtimeout 1"), HasSubstr("searchtimeout"));
}

TEST_F(RedisConf, OptionsOfModulesAreFollowedUnderAllTheirNames) {
  ASSERT_EQ(start_with("loadmodule redisearch.so NOGC default_dialect 2 MAXSEARCHRESULTS 10000 "
                       "MINPREFIX 1 MINSTEMLEN 4\nloadmodule redisbloom.so ERROR_RATE 0.001\n"
                       "search-timeout 70\nsearch-default-scorer tfidf\nbf.bloom-capacity 9\n"),
            "");
  EXPECT_EQ(value("search-default-dialect"), "2");
  EXPECT_EQ(value("search-min-prefix"), "1");
  EXPECT_EQ(value("search-timeout"), "70");
  EXPECT_EQ(value("search-default-scorer"), "TFIDF");
  EXPECT_EQ(value("bf-error-rate"), "0.001");
  EXPECT_EQ(value("bf-initial-size"), "9");
}

TEST_F(RedisConf, AnOptionOfAModuleThatWouldChangeResultsIsNeverIgnored) {
  for (const char* line : {"search-min-stem-len 3", "loadmodule redisearch.so MINSTEMLEN 3"})
    EXPECT_THAT(start_with(line), HasSubstr("kvorum supports only search-min-stem-len 4"));
  EXPECT_THAT(start_with("loadmodule redisearch.so TIMEOUT"), HasSubstr("TIMEOUT needs a value"));
  EXPECT_THAT(start_with("bf-error-rate 1"), HasSubstr("above 0 and below 1"));
}

TEST_F(RedisConf, WhatProtectsDataOrAccessIsNeverIgnored) {
  for (const std::string line :
       {"tls-auth-clients-user URI", "replicaof 10.0.0.1", "slaveof a b", "loadmodule cell.so",
        "cluster-enabled yes", "sentinel monitor m a 1 2", "import-mode yes",
        "rename-command FLUSHAL \"\""}) {
    const std::string name = line.substr(0, line.find(' '));
    EXPECT_THAT(start_with("port 1\n" + line), StartsWith("r.conf:2: " + name + ": "));
  }
  EXPECT_THAT(start({"--sentinel"}), StartsWith("--sentinel: kvorum does not run as a Sentinel"));
  EXPECT_EQ(start_with("cluster-enabled yes\nemulate-redis-cluster yes\n"), "");
}

TEST_F(RedisConf, TooManyDatabasesStartWithAWarningThatNamesTheLimit) {
  ASSERT_EQ(start_with("databases 1025\n"), "");
  EXPECT_EQ(value("databases"), "1025");
  ASSERT_EQ(start_with("databases 1000000\n"), "");
  EXPECT_EQ(value("databases"), "32768");
  EXPECT_THAT(command_line.notes.warnings,
              ElementsAre("r.conf:1: databases: beyond the range of this option, using 32768"));
}

TEST_F(RedisConf, UserLinesAreKeptWithTheirOrigin) {
  ASSERT_EQ(start_with("user alice on \">a b\" ~* +@all\nuser default off\n"), "");
  const std::vector<UserLine>& lines = options.values().user_lines;
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_THAT(lines[0].words, ElementsAre("alice", "on", ">a b", "~*", "+@all"));
  EXPECT_EQ(lines[1].origin, "r.conf:2");
}

TEST_F(RedisConf, RenamesBuildOnEachOther) {
  ASSERT_EQ(start_with("rename-command FLUSHALL \"\"\nrename-command GET tmp\n"
                       "rename-command SET get\nrename-command TMP set\nrename-command KEYS k\n"
                       "rename-command k keys\nrename-command VADD \"\"\n"),
            "");
  EXPECT_EQ(options.values().command_names,
            (CommandNames{{"flushall", ""}, {"get", "set"}, {"set", "get"}}));
  EXPECT_THAT(command_line.notes.without_meaning, ElementsAre("rename-command vadd"));
  EXPECT_THAT(start_with("rename-command GET set"), HasSubstr("another command has the new name"));
  EXPECT_THAT(start_with("rename-command GET a\nrename-command GET b"), StartsWith("r.conf:2: "));
  EXPECT_THAT(start_with("rename-command GET a secret"), Not(HasSubstr("secret")));
}

TEST_F(RedisConf, DirIsTheWorkingDirectoryAndMustExist) {
  std::filesystem::create_directories("a/b");
  put("a/more.conf", "port 7");
  put("r.conf", "dir a\ninclude more.conf\ndir ./b/\n");
  ASSERT_EQ(start({"r.conf"}), "");
  EXPECT_EQ(value("port"), "7");
  EXPECT_EQ(value("data-dir"), root + "/a/b");
  EXPECT_EQ(command_line.notes.working_directory, root + "/a/b");
  EXPECT_TRUE(options.values().data_dir_is_shared);

  EXPECT_EQ(start_with("dir gone"), "r.conf:1: dir: cannot use gone: No such file or directory");
  EXPECT_EQ(start({"r.conf", "--dir", root}), "");
  ASSERT_EQ(start({"r.conf", "--data-dir", "new"}), "");
  EXPECT_EQ(value("data-dir"), "new");
  EXPECT_EQ(command_line.notes.working_directory, "");
  EXPECT_FALSE(options.values().data_dir_is_shared);
  EXPECT_EQ(start({"--dir", "r.conf"}), "--dir: cannot use r.conf: Not a directory");
}

TEST_F(RedisConf, IncludesAreReadInPlaceAndInOrder) {
  std::filesystem::create_directory("d");
  put("d/2.conf", "port 2");
  put("d/1.conf", "port 1\ntimeout 1\nmaxclients 1");
  ASSERT_EQ(start_with("maxclients 5\ninclude d/*.conf\ninclude none/*\ntimeout 9"), "");
  EXPECT_EQ(value("port"), "2");
  EXPECT_EQ(value("maxclients"), "1");
  EXPECT_EQ(value("timeout"), "9");
  put("d/2.conf", "\nport x");
  EXPECT_THAT(start_with("include d/2.conf"), StartsWith("d/2.conf:2: port: "));
  EXPECT_EQ(start_with("include gone"),
            "r.conf:1: include: cannot read gone: No such file or directory");
  EXPECT_EQ(start_with("include d"), "r.conf:1: include: cannot read d: Is a directory");
  std::filesystem::create_symlink("loop", "loop");
  EXPECT_THAT(start_with("include loop/*"), StartsWith("r.conf:1: include: cannot read loop/*"));
}

TEST_F(RedisConf, IncludesHaveLimits) {
  put("b.conf", "include ./r.conf");
  EXPECT_EQ(start_with("include b.conf"), "b.conf:1: include: ./r.conf includes itself");
  for (int i = 0; i < 20; ++i) put(std::to_string(i), base::concat("include ", i + 1));
  EXPECT_THAT(start({"0"}), HasSubstr("nested more than 16 deep"));
  for (int i = 0; i < 12; ++i) {
    put(std::to_string(i), base::concat("include ", i + 1, "\ninclude ", i + 1));
  }
  put("12", "");
  EXPECT_THAT(start({"0"}), HasSubstr("more than 1000 files"));
  put("long", std::string(size_t{3} << 20, '#'));
  EXPECT_THAT(start_with("include long\ninclude long"), HasSubstr("longer than 4 MiB together"));
  EXPECT_THAT(start_with(std::string(kMaxConfigBytes + 1, '#')), HasSubstr("longer than 4 MiB"));
}

TEST_F(RedisConf, TheLogSaysWhatDurabilityIsInForce) {
  ASSERT_EQ(start_with("appendonly no"), "");
  EXPECT_EQ(durability_text(options),
            "durability: a write is answered when it is synced to disk (fsync always, from the "
            "default); appendonly no does not turn the log off");
  ASSERT_EQ(start_with("appendonly yes\nappendfsync everysec"), "");
  EXPECT_THAT(durability_text(options),
              testing::EndsWith("may lose the last second (fsync everysec, from r.conf:2)"));
}

TEST_F(RedisConf, AppendfsyncCountsOnlyBesideAppendonlyYes) {
  put("on.conf", "appendonly yes");
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"appendonly no\nappendfsync everysec", "always"},
      {"appendfsync no\nappendonly no", "always"},
      {"appendfsync everysec", "always"},
      {"include on.conf\nappendfsync everysec\nappendonly no", "always"},
      {"appendfsync everysec\ninclude on.conf", "everysec"},
      {"fsync never\nappendfsync everysec", "never"},
      {"fsync never\nappendfsync always", "always"},
      {"appendonly yes\nfsync never\nappendfsync everysec", "everysec"},
      {"appendonly yes\nappendfsync everysec\nfsync never", "never"},
      {"appendonly yes\nappendfsync everysec\nappendfsync always", "always"}};
  for (const auto& [text, policy] : cases) {
    EXPECT_EQ(start_with(text), "") << text;
    EXPECT_EQ(value("fsync"), policy) << text;
  }
  EXPECT_THAT(start_with("appendfsync often"), StartsWith("r.conf:1: appendfsync: "));
}

TEST_F(RedisConf, AppendonlyAndAppendfsyncMayComeFromDifferentPlaces) {
  ASSERT_EQ(start_with("appendonly no\nappendfsync no"), "");
  EXPECT_THAT(command_line.notes.warnings,
              ElementsAre(testing::AllOf(StartsWith("r.conf:2: appendfsync: ignored"),
                                         testing::EndsWith("replace it by fsync never"))));
  ASSERT_EQ(start({"r.conf", "--appendonly", "yes"}), "");
  EXPECT_EQ(value("fsync"), "never");
  EXPECT_TRUE(command_line.notes.warnings.empty());
  ASSERT_EQ(start({"--appendfsync", "everysec"}), "");
  EXPECT_EQ(value("fsync"), "always");
  put("n.toml", "[import]\nappendonly = \"yes\"\n");
  ASSERT_EQ(start({"n.toml", "--appendfsync", "everysec"}), "");
  EXPECT_EQ(value("fsync"), "everysec");
  std::filesystem::create_directory("options");
  put("options/fsync", "always");
  ASSERT_EQ(start({"r.conf", "--appendonly", "yes", "--option-dir", "options"}), "");
  EXPECT_EQ(value("fsync"), "always");
}

TEST_F(RedisConf, EveryNameOfConfigGetIsADirective) {
  std::string text;
  for (const auto& [name, fixed] : fixed_values(Options())) {
    text += base::concat(name, " \"", fixed, "\"\n");
  }
  EXPECT_EQ(start_with(text), "");
}

TEST_F(RedisConf, DebiansFileIsTakenAsItIs) {
  const std::string stock = "/etc/redis/redis.conf";
  if (text_in(stock).empty()) return;  // only root and Redis's group may read it
  ASSERT_EQ(start({stock, "--supervised", "systemd", "--daemonize", "no", "--dir", root}), "");
  EXPECT_EQ(value("supervised"), "systemd");
  EXPECT_EQ(value("daemonize"), "no");
  EXPECT_THAT(command_line.notes.without_meaning, Contains("rdbcompression"));
}

}  // namespace
}  // namespace kvorum::server
