// ONCE on one node.
#include <string>
#include <vector>

#include "base/text.h"
#include "server/commands/scripting/sha1.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class RequestIdTest : public NodeFixture {
 protected:
  std::string exec(const std::vector<std::vector<std::string>>& commands) {
    run({"MULTI"});
    for (const auto& words : commands) run(words);
    return run({"EXEC"});
  }
  std::string count(const std::string& id) { return run({"ONCE", id, "INCR", "n"}); }
  uint64_t records() { return node->log().last().lsn.value(); }
  void pass_ms(int64_t ms) {
    advance_ms(ms);
    node->tick();
    settle();
  }
  void fill_disk() {
    host.disk.set_capacity(host.disk.used_bytes());
    ASSERT_THAT(run({"SET", "k", std::string(400'000, 'x')}), StartsWith("-MISCONF"));
  }
};

TEST_F(RequestIdTest, ARequestIsOneRecordAndARetryNone) {
  const uint64_t before = records();
  EXPECT_EQ(count("a"), ":1\r\n");
  EXPECT_EQ(count("b"), ":2\r\n");
  EXPECT_EQ(run({"once", "a", "incr", "n"}), ":1\r\n");
  EXPECT_EQ(records(), before + 2);
  EXPECT_THAT(run({"INFO", "stats"}),
              testing::AllOf(HasSubstr("request_ids:2\r\n"), HasSubstr("request_id_hits:1\r\n")));
  restart();
  EXPECT_EQ(count("b"), ":2\r\n");
}

// Another build has to recognize the retry.
TEST_F(RequestIdTest, TheStoredBytesStayTheSame) {
  count("a");
  const storage::Entry* entry = node->keyspace().find(storage::kSystemDatabase, "request:a");
  ASSERT_NE(entry, nullptr);
  EXPECT_EQ(entry->string(), "\x8c\xff\x6e\x8f\xb6\x3f\xc0\x56\x02:1\r\n");
}

TEST_F(RequestIdTest, ARetryWaitsForTheFirstAttemptsRecord) {
  Session& retry = connect();
  execute(connect(), {"ONCE", "a", "INCR", "n"});
  execute(retry, {"ONCE", "a", "INCR", "n"});
  EXPECT_EQ(take(retry), "");
  settle();
  EXPECT_EQ(take(retry), ":1\r\n");
}

TEST_F(RequestIdTest, AMessageWaitsForTheRecordOfItsId) {
  Session& subscriber = connect();
  execute(subscriber, {"SUBSCRIBE", "c"});
  take(subscriber);
  execute(connect(), {"ONCE", "a", "PUBLISH", "c", "hello"});
  EXPECT_EQ(take(subscriber), "");
  settle();
  EXPECT_THAT(take(subscriber), HasSubstr("hello"));
}

TEST_F(RequestIdTest, ARollbackForAMissingScriptIsNotKept) {
  run({"CLIENT", "ROLLBACK", "ON"});
  const std::vector<std::vector<std::string>> commands = {
      {"ONCE", "a"}, {"INCR", "n"}, {"EVALSHA", "e0e1f9fabfc9d4800c877a703b823ac0578ff8db", "0"}};
  EXPECT_THAT(exec(commands), HasSubstr("NOSCRIPT"));
  run({"SCRIPT", "LOAD", "return 1"});
  EXPECT_EQ(exec(commands), "*3\r\n+OK\r\n:1\r\n:1\r\n");
}

TEST_F(RequestIdTest, ErrorsAndWritesThatChangedNothingAreKept) {
  run({"SET", "n", "text"});
  const std::string error = count("a");
  EXPECT_EQ(run({"ONCE", "b", "SETNX", "n", "1"}), ":0\r\n");
  run({"DEL", "n"});
  EXPECT_EQ(count("a"), error);
  EXPECT_EQ(run({"ONCE", "b", "SETNX", "n", "1"}), ":0\r\n");
  EXPECT_EQ(run({"DBSIZE"}), ":0\r\n");
}

TEST_F(RequestIdTest, AnIdBelongsToOneRequest) {
  run({"ONCE", "a", "SET", "k", "vv"});
  const auto used = StartsWith("-USEDID Another request");
  EXPECT_THAT(run({"ONCE", "a", "SET", "kv", "v"}), used);
  EXPECT_THAT(run({"ONCE", "a", "APPEND", "k", "vv"}), used);
  EXPECT_THAT(exec({{"ONCE", "a"}, {"SET", "k", "vv"}}), used);
  run({"HELLO", "3"});
  EXPECT_THAT(run({"ONCE", "a", "SET", "k", "vv"}), HasSubstr("another version of RESP"));
  run({"SELECT", "1"});
  EXPECT_THAT(run({"ONCE", "a", "SET", "k", "vv"}), used);
}

TEST_F(RequestIdTest, WrongUseChangesNothing) {
  const uint64_t before = records();
  EXPECT_THAT(run({"ONCE", "a"}), HasSubstr("needs a command"));
  EXPECT_THAT(count(""), HasSubstr("1 to 256 bytes"));
  EXPECT_THAT(count(std::string(257, 'i')), HasSubstr("1 to 256 bytes"));
  EXPECT_THAT(run({"ONCE", "a", "NOTHING"}), HasSubstr("unknown command"));
  EXPECT_THAT(run({"ONCE", "a", "INCR"}), HasSubstr("arguments for 'incr'"));
  const auto cannot = HasSubstr("cannot have a request id");
  EXPECT_THAT(run({"ONCE", "a", "GET", "k"}), cannot);
  EXPECT_THAT(run({"ONCE", "a", "EXEC"}), cannot);
  EXPECT_THAT(run({"ONCE", "a", "MEMBER", "REMOVE", "1"}), cannot);
  EXPECT_THAT(run({"ONCE", "a", "ONCE", "b", "INCR", "n"}), cannot);
  EXPECT_THAT(exec({{"ONCE", "a"}, {"INCR", "n"}, {"SELECT", "1"}}), cannot);
  EXPECT_THAT(exec({{"INCR", "n"}, {"ONCE", "a"}}), HasSubstr("ONCE comes first"));
  EXPECT_THAT(exec({{"ONCE", "a", "INCR", "n"}}), HasSubstr("ONCE comes first"));
  EXPECT_EQ(records(), before);
}

TEST_F(RequestIdTest, ItsKeysAreThoseOfTheCommand) {
  EXPECT_EQ(run({"COMMAND", "GETKEYS", "ONCE", "a", "INCR", "n"}), "*1\r\n$1\r\nn\r\n");
}

TEST_F(RequestIdTest, WatchDecidesOnlyUntilTheTransactionHasRun) {
  const auto attempt = [&](bool disturbed) {
    run({"WATCH", "w"});
    if (disturbed) run({"INCR", "w"});
    return exec({{"ONCE", "a"}, {"INCR", "n"}});
  };
  EXPECT_EQ(attempt(true), "*-1\r\n");
  EXPECT_EQ(attempt(false), "*2\r\n+OK\r\n:1\r\n");
  EXPECT_EQ(attempt(true), "*2\r\n+OK\r\n:1\r\n");
}

TEST_F(RequestIdTest, ARollbackKeepsTheId) {
  run({"CLIENT", "ROLLBACK", "ON"});
  const auto attempt = [&] { return exec({{"ONCE", "a"}, {"INCR", "n"}, {"RENAME", "k", "l"}}); };
  const std::string error = attempt();
  EXPECT_THAT(error, StartsWith("-EXECABORT Transaction rolled back"));
  run({"SET", "k", "v"});
  EXPECT_EQ(attempt(), error);
  EXPECT_EQ(run({"EXISTS", "n"}), ":0\r\n");
}

TEST_F(RequestIdTest, AScriptThatCouldNotRunLeavesItsIdUnused) {
  const std::string script = "return redis.call('INCR', 'n')";
  const std::vector<std::string> by_sha = {"ONCE", "a", "EVALSHA", sha1_hex(script), "0"};
  EXPECT_THAT(run(by_sha), StartsWith("-NOSCRIPT"));
  set_option("maxmemory", "1");
  EXPECT_THAT(run({"ONCE", "a", "EVAL", script, "0"}), StartsWith("-OOM"));
  set_option("maxmemory", "0");
  EXPECT_EQ(run({"ONCE", "a", "EVAL", script, "0"}), ":1\r\n");
  run({"SCRIPT", "FLUSH"});
  EXPECT_EQ(run(by_sha), ":1\r\n");
}

TEST_F(RequestIdTest, ARetryPublishesNothing) {
  Session& subscriber = connect();
  run(subscriber, {"SUBSCRIBE", "news"});
  EXPECT_EQ(run({"ONCE", "a", "PUBLISH", "news", "x"}), ":1\r\n");
  EXPECT_THAT(take(subscriber), HasSubstr("message"));
  EXPECT_EQ(run({"ONCE", "a", "PUBLISH", "news", "x"}), ":1\r\n");
  EXPECT_EQ(take(subscriber), "");
}

TEST_F(RequestIdTest, TwoAttemptsThatWaitGetTheSameElement) {
  Session &first = connect(), &second = connect();
  EXPECT_EQ(run(first, {"ONCE", "a", "BLPOP", "jobs", "0"}), "");
  EXPECT_EQ(run(second, {"ONCE", "a", "BLPOP", "jobs", "9"}), "");
  run({"RPUSH", "jobs", "x"});
  EXPECT_EQ(take(first), "*2\r\n$4\r\njobs\r\n$1\r\nx\r\n");
  EXPECT_EQ(take(second), "*2\r\n$4\r\njobs\r\n$1\r\nx\r\n");
}

TEST_F(RequestIdTest, AfterATimeoutNoEarlierAttemptTakesAnything) {
  run({"XGROUP", "CREATE", "s", "g", "$", "MKSTREAM"});
  Session &first = connect(), &second = connect();
  run(first, {"ONCE", "a", "XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "STREAMS", "s", ">"});
  run(second, {"ONCE", "a", "XREADGROUP", "GROUP", "g", "c", "BLOCK", "50", "STREAMS", "s", ">"});
  pass_ms(60);
  EXPECT_EQ(take(second), "*-1\r\n");
  run({"XADD", "s", "*", "f", "v"});
  EXPECT_EQ(take(first), "*-1\r\n");
  EXPECT_EQ(run(first, {"PING"}), "+PONG\r\n");
  EXPECT_EQ(run(second, {"PING"}), "+PONG\r\n");
}

TEST_F(RequestIdTest, AnIdIsKeptForItsTime) {
  set_option("request-id-ttl", "10");
  count("a");
  set_option("request-id-ttl", "1");
  pass_ms(9990);
  EXPECT_EQ(count("a"), ":1\r\n");
  pass_ms(20);
  EXPECT_THAT(run({"INFO", "stats"}), HasSubstr("request_ids:0\r\nrequest_id_bytes:0\r\n"));
  EXPECT_EQ(count("a"), ":2\r\n");
}

TEST_F(RequestIdTest, WithoutRoomNewIdsAreRefusedAndOldOnesKept) {
  set_option("request-id-memory", "1mb");
  const std::string element(600'000, 'e');
  run({"RPUSH", "list", element, element});
  EXPECT_THAT(run({"ONCE", "a", "LPOP", "list", "2"}), HasSubstr("too large"));
  const std::string popped = base::concat("$600000\r\n", element, "\r\n");
  EXPECT_TRUE(run({"ONCE", "a", "LPOP", "list"}) == popped);
  EXPECT_THAT(run({"ONCE", "b", "LPOP", "list"}), StartsWith("-OOM no room"));
  EXPECT_TRUE(run({"ONCE", "a", "LPOP", "list"}) == popped);
  EXPECT_THAT(run({"INFO", "stats"}), HasSubstr("request_id_refusals:2\r\n"));
  pass_ms(301'000);
  EXPECT_TRUE(run({"ONCE", "b", "LPOP", "list"}) == popped);
}

TEST_F(RequestIdTest, ARetryNeedsNoMemory) {
  count("a");
  const std::string reply = exec({{"ONCE", "t"}, {"INCR", "n"}});
  set_option("maxmemory", "1");
  EXPECT_EQ(count("a"), ":1\r\n");
  EXPECT_EQ(exec({{"ONCE", "t"}, {"INCR", "n"}}), reply);
  EXPECT_THAT(count("b"), StartsWith("-OOM"));
  EXPECT_EQ(run({"ONCE", "b", "DEL", "n"}), ":1\r\n");
}

TEST_F(RequestIdTest, ARetryNeedsNoDisk) {
  count("a");
  const std::string reply = exec({{"ONCE", "t"}, {"INCR", "n"}});
  Session& waiter = connect();
  run(waiter, {"ONCE", "w", "BLPOP", "jobs", "0.05"});
  fill_disk();
  EXPECT_EQ(count("a"), ":1\r\n");
  EXPECT_EQ(exec({{"ONCE", "t"}, {"INCR", "n"}}), reply);
  EXPECT_THAT(count("b"), StartsWith("-MISCONF"));
  pass_ms(60);
  EXPECT_THAT(take(waiter), StartsWith("-MISCONF"));
}

TEST_F(RequestIdTest, IdsOfAClockThatWasAheadDoNotKeepTheRoom) {
  constexpr int64_t kYearUs = int64_t{365} * 86'400 * 1'000'000;
  set_option("request-id-memory", "1mb");
  const auto request = [&](const char* id) {
    return run({"ONCE", id, "EVAL", "return {redis.call('incr', 'n'), ('x'):rep(6e5)}", "0"})
        .substr(0, 8);
  };
  host.wall_now_us += kYearUs;
  pass_ms(1000);
  EXPECT_EQ(request("a"), "*2\r\n:1\r\n");
  host.wall_now_us -= kYearUs;
  pass_ms(1000);
  pass_ms(299'000);
  EXPECT_EQ(request("a"), "*2\r\n:1\r\n");
  EXPECT_THAT(request("b"), StartsWith("-OOM"));
  pass_ms(2000);
  EXPECT_EQ(request("b"), "*2\r\n:2\r\n");
}

TEST_F(RequestIdTest, AClockThatIsBehindForAMomentEndsNoId) {
  constexpr int64_t kHourUs = int64_t{3600} * 1'000'000;
  set_option("request-id-memory", "1mb");
  for (const std::string id : {"a", "b"}) {
    run({"ONCE", "large " + id, "EVAL", "return ('x'):rep(6e5)", "0"});
    pass_ms(1);
    const std::string reply = count(id);
    host.wall_now_us -= kHourUs;
    pass_ms(1000);
    host.wall_now_us += kHourUs;
    pass_ms(1000);
    EXPECT_EQ(count(id), reply);
    pass_ms(400'000);
  }
}

TEST_F(RequestIdTest, ARefusalIsNotKeptBecauseTheScriptHasMetAnExpiredKey) {
  set_option("notify-keyspace-events", "EA");
  run({"SET", "stays", "v"});
  run({"SET", "key", "v", "PX", "1"});
  run({"HSETEX", "hash", "PX", "1", "FIELDS", "1", "f", "v"});
  advance_ms(2);
  const std::vector<std::string> request = {
      "ONCE", "a", "EVAL", "redis.call('exists', 'key', 'hash') return redis.call('incr', 'n')",
      "0"};
  set_option("maxmemory", "1");
  EXPECT_THAT(run(request), StartsWith("-OOM"));
  set_option("maxmemory", "0");
  EXPECT_EQ(run(request), ":1\r\n");
}

TEST_F(RequestIdTest, AfterAStartOnAFullDiskTheErrorNamesTheDisk) {
  count("a");
  fill_disk();
  host.disk.set_capacity(0);
  restart();
  EXPECT_THAT(count("a"), StartsWith("-MISCONF"));
  EXPECT_THAT(run({"SET", "k", "v"}), StartsWith("-MISCONF"));
  EXPECT_EQ(exec({{"EVAL", "#!lua flags=no-writes\nreturn 7", "0"}}), "*1\r\n:7\r\n");
  host.disk.set_capacity(UINT64_MAX);
  pass_ms(1000);
  pass_ms(1000);
  EXPECT_EQ(count("a"), ":1\r\n");
}

}  // namespace
}  // namespace kvorum::server
