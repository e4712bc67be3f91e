#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

#include "absl/status/status.h"
#include "base/text.h"
#include "server/engine/client_memory.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

class ConfigCommands : public NodeFixture {};

TEST_F(ConfigCommands, AnOptionIsFoundUnderBothItsNames) {
  EXPECT_EQ(run({"CONFIG", "GET", "fsync"}), "*2\r\n$5\r\nfsync\r\n$6\r\nalways\r\n");
  EXPECT_EQ(run({"CONFIG", "GET", "APPENDFSYNC"}), "*2\r\n$11\r\nAPPENDFSYNC\r\n$6\r\nalways\r\n");
  EXPECT_EQ(run({"CONFIG", "SET", "appendfsync", "no"}), "+OK\r\n");
  EXPECT_EQ(run({"CONFIG", "GET", "appendfsync"}), "*2\r\n$11\r\nappendfsync\r\n$2\r\nno\r\n");
  EXPECT_EQ(run({"CONFIG", "GET", "fsync"}), "*2\r\n$5\r\nfsync\r\n$5\r\nnever\r\n");
}

TEST_F(ConfigCommands, SeveralPatternsGiveEachNameOnce) {
  EXPECT_EQ(run({"CONFIG", "GET", "slowlog-*", "s*g-max-len", "timeout"}),
            "*6\r\n$23\r\nslowlog-log-slower-than\r\n$5\r\n10000\r\n$15\r\nslowlog-max-len\r\n"
            "$3\r\n128\r\n$7\r\ntimeout\r\n$1\r\n0\r\n");
}

TEST_F(ConfigCommands, GetAnswersRedisParametersThatClientsAskFor) {
  EXPECT_EQ(run({"CONFIG", "GET", "appendonly"}), "*2\r\n$10\r\nappendonly\r\n$3\r\nyes\r\n");
  EXPECT_EQ(run({"CONFIG", "GET", "save"}), "*2\r\n$4\r\nsave\r\n$6\r\n3600 1\r\n");
  EXPECT_THAT(run({"CONFIG", "GET", "client-output-buffer-limit"}),
              HasSubstr("normal 0 0 0 slave 0 0 0 pubsub 33554432 0 0"));
}

TEST_F(ConfigCommands, SetIsAllOrNothing) {
  EXPECT_EQ(run({"CONFIG", "SET", "timeout", "10", "maxmemory", "1mb", "maxclients", "0"}),
            "-ERR CONFIG SET failed (possibly related to argument 'maxclients') - argument must be "
            "between 1 and 1000000 inclusive\r\n");
  EXPECT_EQ(options.values().timeout_s, 0);
  EXPECT_EQ(options.values().maxmemory, 0u);
  EXPECT_EQ(host.option_changes, 0);
  EXPECT_EQ(run({"CONFIG", "SET", "timeout", "10", "maxmemory", "1mb"}), "+OK\r\n");
  EXPECT_EQ(options.values().timeout_s, 10);
  EXPECT_EQ(options.values().maxmemory, 1u << 20);
  EXPECT_EQ(host.option_changes, 1);
}

TEST_F(ConfigCommands, TheTwoNamesOfAnOptionAreOneParameter) {
  EXPECT_THAT(run({"CONFIG", "SET", "fsync", "always", "appendfsync", "everysec"}),
              HasSubstr("'appendfsync') - duplicate parameter"));
}

TEST_F(ConfigCommands, AFixedParameterMayBeSetToItsOwnValue) {
  EXPECT_EQ(run({"CONFIG", "SET", "appendonly", "yes"}), "+OK\r\n");
  EXPECT_EQ(run({"CONFIG", "SET", "appendonly", "no"}),
            "-ERR CONFIG SET failed (possibly related to argument 'appendonly') - can't set "
            "immutable config\r\n");
  EXPECT_THAT(run({"CONFIG", "SET", "id", "2"}), HasSubstr("can't set immutable config"));
  EXPECT_EQ(run({"CONFIG", "SET", "id", "1"}), kOk);
}

TEST_F(ConfigCommands, WhatHasNoMeaningHereIsTakenAsInAFileAndLogged) {
  EXPECT_EQ(run({"CONFIG", "SET", "rdbchecksum", "no", "timeout", "10"}), kOk);
  EXPECT_EQ(options.values().timeout_s, 10);
  EXPECT_THAT(host.log_lines.back(),
              testing::EndsWith("CONFIG SET: this option has no effect in kvorum: rdbchecksum"));
  EXPECT_THAT(run({"CONFIG", "SET", "masterauht", "x"}), StartsWith("-ERR Unknown option"));
  EXPECT_THAT(run({"CONFIG", "SET", "cluster-replica-no-failover", "yes"}),
              HasSubstr("has no such setting"));
}

TEST_F(ConfigCommands, OutputLimitsAreSetByRedissName) {
  const std::string name = "client-output-buffer-limit";
  EXPECT_EQ(run({"CONFIG", "SET", name, "pubsub 2mb 1mb 60 replica 1 1 1 NORMAL 1mb 0 0"}), kOk);
  for (const char* wrong : {"", "pubsub 1 1", "normal 5mb 0 0 master 0 0 0", "normal 1x 0 0"}) {
    EXPECT_THAT(run({"CONFIG", "SET", name, wrong}), HasSubstr("in buffer limit configuration"));
  }
  EXPECT_THAT(run({"CONFIG", "GET", name}),
              HasSubstr("normal 1048576 0 0 slave 0 0 0 pubsub 2097152 0 0"));
}

TEST_F(ConfigCommands, AnErrorStaysOneLine) {
  const std::string reply = run({"CONFIG", "SET", "a\r\n+OK\r\nb", "1"});
  EXPECT_THAT(reply, StartsWith("-ERR Unknown option"));
  EXPECT_EQ(reply.find('\n'), reply.size() - 1);
}

TEST_F(ConfigCommands, AStandaloneNodeTakesClusterOptionsThatFit) {
  EXPECT_EQ(run({"CONFIG", "SET", "write-timeout-ms", "250", "follower-writes", "readonly"}),
            "+OK\r\n");
  EXPECT_EQ(options.values().write_timeout_ms, 250);
  EXPECT_EQ(options.values().follower_writes, "readonly");
  EXPECT_THAT(run({"CONFIG", "SET", "write-quorum", "2"}), HasSubstr("can never be reached"));
  EXPECT_THAT(run({"CONFIG", "SET", "heartbeat-ms", "200"}), HasSubstr("less than a third"));
  EXPECT_EQ(run({"CONFIG", "SET", "heartbeat-ms", "200", "election-timeout-ms", "900"}), "+OK\r\n");
  EXPECT_EQ(options.values().heartbeat_ms, 200);
  EXPECT_EQ(run({"CONFIG", "GET", "write-quorum"}),
            "*2\r\n$12\r\nwrite-quorum\r\n$8\r\nmajority\r\n");
}

TEST_F(ConfigCommands, RewriteAnswersWhatTheHostReports) {
  EXPECT_EQ(run({"CONFIG", "REWRITE"}), "+OK\r\n");
  host.rewrite_result = absl::FailedPreconditionError("none");
  EXPECT_EQ(run({"CONFIG", "REWRITE"}), "-ERR The server is running without a config file\r\n");
  host.rewrite_result = absl::PermissionDeniedError("read-only");
  EXPECT_EQ(run({"CONFIG", "REWRITE"}), "-ERR Rewriting config file: read-only\r\n");
}

TEST_F(ConfigCommands, ResetStatZeroesWhatInfoCounts) {
  run({"GET", "key"});
  EXPECT_THAT(run({"INFO", "stats"}), HasSubstr("keyspace_misses:1\r\n"));
  EXPECT_THAT(run({"INFO", "commandstats"}), HasSubstr("cmdstat_get:calls=1,"));
  EXPECT_EQ(run({"CONFIG", "RESETSTAT"}), "+OK\r\n");
  EXPECT_THAT(run({"INFO", "stats"}), HasSubstr("keyspace_misses:0\r\n"));
  EXPECT_THAT(run({"INFO", "commandstats"}), Not(HasSubstr("cmdstat_get:")));
}

TEST_F(ConfigCommands, SaveSetsTheSnapshotInterval) {
  EXPECT_EQ(run({"CONFIG", "SET", "save", ""}), kOk);
  EXPECT_EQ(node->options().values().snapshot_interval_s, 0);
  EXPECT_EQ(run({"CONFIG", "SET", "SAVE", "900 1"}), kOk);
  EXPECT_THAT(run({"CONFIG", "SET", "save", "60 10000 30"}), HasSubstr("Invalid save parameters"));
  EXPECT_EQ(node->options().values().snapshot_interval_s, 900);
}

TEST_F(ConfigCommands, AnyRuleOfSaveStartsASnapshot) {
  EXPECT_EQ(run({"CONFIG", "SET", "save", "3600 1 300 100 10 2"}), kOk);
  EXPECT_THAT(run({"CONFIG", "GET", "save"}), HasSubstr("\n3600 1 300 100 10 2\r"));
  for (const auto& [rules, saves] : {std::pair{"3600 1 10 100", "rdb_saves:0\r\n"},
                                     std::pair{"3600 1 300 100 10 2", "rdb_saves:1\r\n"}}) {
    run({"CONFIG", "SET", "save", rules});
    run({"INCR", "n"});
    advance_ms(20'000);
    for (int i = 0; i < 50; ++i) {
      tick();
      settle();
    }
    EXPECT_THAT(run({"INFO", "persistence"}), HasSubstr(saves));
  }
  EXPECT_EQ(run({"CONFIG", "SET", "save", ""}), kOk);
  EXPECT_EQ(run({"CONFIG", "GET", "save"}), "*2\r\n$4\r\nsave\r\n$0\r\n\r\n");
}

TEST_F(ConfigCommands, WordsAreTakenInAnyLetterCase) {
  EXPECT_EQ(run({"CONFIG", "SET", "maxmemory-policy", "ALLKEYS-LRU", "appendfsync", "No",
                 "LOGLEVEL", "Warning", "write-quorum", "MAJORITY", "daemonize", "NO"}),
            kOk);
  EXPECT_EQ(options.values().maxmemory_policy, "allkeys-lru");
  EXPECT_EQ(options.values().fsync, storage::FsyncPolicy::kNever);
  EXPECT_EQ(options.values().log_level, "warning");
}

TEST_F(ConfigCommands, OnlyTheConfiguredDatabasesCanBeNamed) {
  ASSERT_TRUE(options.set(*OptionTable::find("databases"), "2").ok());
  EXPECT_EQ(run({"SELECT", "1"}), kOk);
  EXPECT_THAT(run({"SELECT", "2"}), HasSubstr("out of range"));
  EXPECT_THAT(run({"MOVE", "k", "2"}), HasSubstr("out of range"));
  EXPECT_THAT(run({"SWAPDB", "0", "2"}), HasSubstr("out of range"));
}

TEST_F(ConfigCommands, AppendonlyIsYesWhateverWasSaidAtTheStart) {
  ASSERT_TRUE(options.set(*OptionTable::find("appendonly"), "no").ok());
  EXPECT_EQ(run({"CONFIG", "GET", "appendonly"}), "*2\r\n$10\r\nappendonly\r\n$3\r\nyes\r\n");
  EXPECT_EQ(run({"CONFIG", "SET", "appendonly", "yes"}), kOk);
}

TEST_F(ConfigCommands, SaveWaitsForItsNumberOfChanges) {
  const auto info_later = [&] {
    advance_ms(20'000);
    for (int i = 0; i < 50; ++i) {
      tick();
      settle();
    }
    return run({"INFO", "persistence"});
  };
  EXPECT_EQ(run({"CONFIG", "SET", "save", "10 20"}), kOk);
  EXPECT_THAT(run({"CONFIG", "GET", "save"}), HasSubstr("10 20"));
  run({"INCR", "n"});
  EXPECT_THAT(info_later(), HasSubstr("rdb_saves:0\r\n"));
  for (int i = 0; i < 20; ++i) run({"INCR", "n"});
  EXPECT_THAT(info_later(), HasSubstr("rdb_saves:1\r\n"));
}

TEST_F(ConfigCommands, TheLargestClientsAreEvictedUnlessTheyAreSpared) {
  EXPECT_THAT(run({"CONFIG", "SET", "maxmemory-clients", "101%"}), HasSubstr("equal to 100"));
  EXPECT_EQ(run({"CONFIG", "SET", "maxmemory", "10m", "maxmemory-clients", "10%"}), kOk);
  EXPECT_THAT(run({"CONFIG", "GET", "maxmemory-clients"}), HasSubstr("\n10%\r"));
  Session &small = connect(), &large = connect(), &spared = connect();
  run(spared, {"CLIENT", "NO-EVICT", "ON"});
  execute(small, {"ECHO", std::string(300'000, 'x')});
  execute(large, {"ECHO", std::string(400'000, 'x')});
  node->client_eviction().evict();
  EXPECT_TRUE(large.open());
  execute(spared, {"ECHO", std::string(500'000, 'x')});
  node->client_eviction().evict();
  EXPECT_TRUE(small.open() && spared.open());
  EXPECT_TRUE(large.closing());
  EXPECT_THAT(run({"INFO", "stats"}), HasSubstr("evicted_clients:1\r\n"));
  execute(small, {"ECHO", std::string(2'000'000, 'x')});
  node->client_eviction().evict();
  EXPECT_THAT(host.log_lines, testing::Contains(HasSubstr("closed: its buffers alone take")));
}

TEST_F(ConfigCommands, OversizedClientsAreLoggedWithARateLimit) {
  EXPECT_EQ(run({"CONFIG", "SET", "maxmemory-clients", "1mb"}), kOk);
  for (int i = 0; i < 2; ++i) {
    execute(connect(), {"ECHO", std::string(2'000'000, 'x')});
    node->client_eviction().evict();
  }
  EXPECT_THAT(run({"INFO", "stats"}), HasSubstr("evicted_clients:2\r\n"));
  EXPECT_THAT(host.log_lines, testing::Contains(HasSubstr("its buffers alone take")).Times(1));
}

TEST_F(ConfigCommands, TheLargestClientsAreLoggedWithARateLimit) {
  EXPECT_EQ(run({"CONFIG", "SET", "maxmemory-clients", "1mb"}), kOk);
  // Each client fits alone, but no two fit together.
  execute(connect(), {"ECHO", std::string(600'000, 'x')});
  const auto evict_larger_client = [this] {
    Session& larger = connect();
    execute(larger, {"ECHO", std::string(700'000, 'x')});
    node->client_eviction().evict();
    EXPECT_TRUE(larger.closing());
    return testing::AllOf(StartsWith(base::concat("client id=", larger.id, " ")),
                          HasSubstr("closed: it has the largest buffers"),
                          HasSubstr("more than 1048576 bytes. See maxmemory-clients"));
  };
  const auto first_line = evict_larger_client(), second_line = evict_larger_client();
  advance_ms(1000);
  const auto third_line = evict_larger_client();
  EXPECT_THAT(host.log_lines, testing::Contains(first_line));
  EXPECT_THAT(host.log_lines, Not(testing::Contains(second_line)));
  EXPECT_THAT(host.log_lines, testing::Contains(third_line));
  EXPECT_THAT(run({"INFO", "stats"}), HasSubstr("evicted_clients:3\r\n"));
}

}  // namespace
}  // namespace kvorum::server
