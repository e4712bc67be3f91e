// Scripts and functions on one node. Their replies are compared with those of redis-server in
// redis-tests/differential/scripts/scripting.txt.
#include "server/commands/scripting/sha1.h"
#include "server/engine/dispatch/busy_dispatch.h"
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

class Scripting : public NodeFixture {
 protected:
  static constexpr char kWritesForEver[] =
      "redis.call('set', 'k', 1) redis.call('publish', 'c', 'm') "
      "while true do pcall(function() while true do end end) end";

  std::string eval(const std::string& body) { return run({"EVAL", body, "0"}); }
  std::string load(std::string_view body) {
    return run(
        {"FUNCTION", "LOAD", "REPLACE",
         base::concat("#!lua name=l\nredis.register_function('f', function() ", body, " end)")});
  }
  // The library and its one function have the same name.
  void load_library(std::string_view name, std::string_view setup, std::string_view body) {
    EXPECT_THAT(run({"FUNCTION", "LOAD",
                     base::concat("#!lua name=", name, "\n", setup, " redis.register_function('",
                                  name, "', function() ", body, " end)")}),
                StartsWith("$"));
  }
  std::string while_busy(Session& session, std::vector<std::string_view> words) {
    const Execution execution = execute_while_busy(*node, session, words);
    return execution == Execution::kDone ? take(session) : "waits";
  }
  void run_for_ms(int64_t ms, const std::string& ending) {
    set_option("busy-reply-threshold", "1");
    host.while_busy = [this, end_us = host.monotonic_now_us + 1000 * ms] {
      host.monotonic_now_us = end_us;
    };
    eval("for i = 1, 1e6 do end " + ending);
  }
  void expect_taken_back(const std::string& body, const std::string& error) {
    Session& listener = connect();
    run(listener, {"SUBSCRIBE", "c"});
    const auto digest = node->keyspace().digest();
    const auto last = node->log().last();
    EXPECT_THAT(eval(body).substr(0, 200), testing::AllOf(StartsWith("-ERR"), HasSubstr(error)));
    EXPECT_EQ(node->keyspace().digest(), digest);
    EXPECT_EQ(node->log().last(), last);
    EXPECT_EQ(take(listener), "");
    EXPECT_EQ(eval("return 1"), ":1\r\n");
  }
};

TEST_F(Scripting, ScriptIsOneRecordAndItsReplyWaitsForIt) {
  Session& session = connect();
  const storage::Lsn next = node->log().next().lsn;
  execute(session, {"EVAL", "redis.call('set', 'a', 1) return redis.call('incr', 'b')", "0"});
  EXPECT_EQ(node->log().last().lsn, next);
  Session& reader = connect();
  execute(reader, {"EVAL_RO", "return redis.call('exists', 'a')", "0"});
  EXPECT_EQ(take(session) + take(reader), "");
  settle();
  EXPECT_EQ(take(session) + take(reader), ":1\r\n:1\r\n");
}

TEST_F(Scripting, NumbersBecomeArgumentsInEitherSpelling) {
  const auto expect_text = [&](std::string_view number, std::string_view text) {
    EXPECT_EQ(eval(base::concat("return redis.call('echo', ", number, ")")),
              base::concat("$", text.size(), "\r\n", text, "\r\n"));
  };
  expect_text("19.99", "19.99");
  expect_text("1e17", "100000000000000000");
  expect_text("2^63", "9223372036854776000");
  expect_text("0.00012345", "1.2345e-4");
  expect_text("math.ceil(-0.5)", "0");
  set_option("script-numbers", "17-digits");
  expect_text("0.1", "0.10000000000000001");
  expect_text("1e17", "1e+17");
  expect_text("-2^62", "-4.6116860184273879e+18");
  expect_text("-7", "-7");
  expect_text("0", "0");
  expect_text("math.ceil(-0.5)", "-0");
  expect_text("-1/0", "-inf");
  expect_text("0/0", "nan");
}

TEST_F(Scripting, LoadedScriptsAndFunctionsSurviveFlushallAndRestart) {
  run({"SCRIPT", "LOAD", "return 1"});
  const auto last = node->log().last();
  run({"SCRIPT", "LOAD", "return 1"});
  eval("return 2");
  EXPECT_EQ(node->log().last(), last);
  load("return 3");
  run({"FLUSHALL"});
  restart();
  EXPECT_EQ(run({"EVALSHA", sha1_hex("return 1"), "0"}), ":1\r\n");
  EXPECT_THAT(run({"EVALSHA", sha1_hex("return 2"), "0"}), StartsWith("-NOSCRIPT"));
  EXPECT_EQ(run({"FCALL", "f", "0"}), ":3\r\n");
}

TEST_F(Scripting, CacheDropsTheLeastRecentlyUsedButLoadedScriptsStay) {
  set_option("script-cache-size", "4kb");
  run({"SCRIPT", "LOAD", "return -1"});
  eval("return -2");
  for (int i = 0; i < 20; ++i) {
    eval(base::concat("return ", i));
    EXPECT_EQ(run({"EVALSHA", sha1_hex("return -2"), "0"}), ":-2\r\n");
  }
  EXPECT_THAT(run({"EVALSHA", sha1_hex("return 0"), "0"}), StartsWith("-NOSCRIPT"));
  EXPECT_EQ(run({"EVALSHA", sha1_hex("return -1"), "0"}), ":-1\r\n");
}

TEST_F(Scripting, TimeLimitTakesBack) {
  set_option("script-time-limit-ms", "1");
  expect_taken_back(kWritesForEver, "script-time-limit-ms");
}

TEST_F(Scripting, TimeLimitIsCheckedForEachSetInTheResult) {
  set_option("script-time-limit-ms", "1");
  expect_taken_back("local t = {} for i = 1, 100 do t[i] = {set = {}} end return t",
                    "script-time-limit-ms");
}

TEST_F(Scripting, MemoryLimitTakesBack) {
  set_option("script-memory-limit", "1mb");
  expect_taken_back("redis.call('set', 'k', 1) local s = 'x' while true do s = s .. s end",
                    "script-memory-limit");
}

TEST_F(Scripting, StoredLibrariesLoadInAnyOrder) {
  load_library("z", "local s = ('z'):rep(3e6) for i = 1, 1e6 do end", "return 1");
  load_library("a", "local s = ('a'):rep(3e6)", "return #s");
  restart();
  set_option("script-memory-limit", "7mb");
  EXPECT_EQ(run({"FCALL", "z", "0"}), ":1\r\n");
}

TEST_F(Scripting, NewLibraryWithSlowInstructionsTimesOut) {
  host.us_per_look = 1'000'000;
  EXPECT_THAT(run({"FUNCTION", "LOAD", "#!lua name=l\nfor i = 1, 1e6 do end"}),
              HasSubstr("FUNCTION LOAD timeout"));
  const std::vector<std::string> request = {
      "ONCE", "id", "FUNCTION", "LOAD",
      "#!lua name=l\nfor i = 1, 1e6 do end redis.register_function('f', function() end)"};
  EXPECT_THAT(run(request), HasSubstr("FUNCTION LOAD timeout"));
  host.us_per_look = 50;
  EXPECT_EQ(run(request), "$1\r\nl\r\n") << "the id has not kept the error";
}

TEST_F(Scripting, FunctionThatKeepsAllMemoryDoesNotDisableOthers) {
  set_option("script-memory-limit", "1mb");
  load_library("greedy", "local t", "while true do t = {t} end");
  load_library("modest", "", "return #('x'):rep(1e4)");
  EXPECT_THAT(run({"FCALL", "greedy", "0"}), HasSubstr("script-memory-limit"));
  EXPECT_EQ(run({"FCALL", "modest", "0"}), ":10000\r\n");
}

TEST_F(Scripting, ArgumentsAndGarbageDoNotBurdenTheNextScript) {
  eval("return #('x'):rep(8e6)");
  EXPECT_EQ(eval("return gcinfo() < 1000"), ":1\r\n");
  set_option("script-memory-limit", "1mb");
  run({"EVAL", "return 1", "1", std::string(1 << 20, 'k'), std::string(1 << 20, 'a')});
  EXPECT_EQ(eval("return 2"), ":2\r\n");
}

TEST_F(Scripting, WeakTableDoesNotShrinkWhileItIsWritten) {
  for (int steps = 0; steps < 40; ++steps) {
    // Writing deep keys grows the stack, which makes the collector run.
    const std::string reply = run({"EVAL", R"(
      local weak, keys = setmetatable({}, {__mode = 'k'}), {}
      for i = 1, 3 do
        for depth = 1, 200 do keys[i] = {keys[i] or 7} end
        weak[keys[i]] = true
      end
      collectgarbage()
      keys = nil
      for i = 1, ARGV[1] do collectgarbage('step') end
      return {set = weak})",
                                   "0", std::to_string(steps)});
    ASSERT_EQ(std::count(reply.begin(), reply.end(), '7'), reply[1] - '0') << steps;
  }
}

TEST_F(Scripting, MemoryOutsideOfLuaIsLimitedToo) {
  set_option("busy-reply-threshold", "1");
  host.us_per_look = 2000;
  host.while_busy = [&] { host.figures.allocated_bytes += 100 << 20; };
  expect_taken_back(kWritesForEver, "script-memory-limit");
}

TEST_F(Scripting, RecordLimitCannotBeCaught) {
  set_option("max-record-bytes", "1mb");
  expect_taken_back("while true do pcall(redis.pcall, 'set', 'k', ('x'):rep(1e5)) end",
                    "max-record-bytes");
}

TEST_F(Scripting, TableThatContainsItselfMeetsTheReplyLimit) {
  set_option("max-reply-bytes", "1mb");
  expect_taken_back("redis.call('set', 'k', 1) local t = {} t[1] = t t[2] = t return t",
                    "max-reply-bytes");
}

TEST_F(Scripting, ScriptBeginsAfterTheCommitOfUsers) {
  execute(connect(), {"ACL", "SETUSER", "bob", "on", ">pw"});
  const std::vector<std::string_view> words = {"EVAL", "return 1", "0"};
  EXPECT_EQ(node->dispatch().execute(connect(), words), Execution::kComeAgain);
}

TEST_F(Scripting, UncommittedUsersDecideNoLoginWhileBusy) {
  set_option("busy-reply-threshold", "1");
  Session& other = connect();
  host.while_busy = [&] {
    EXPECT_THAT(while_busy(other, {"AUTH", "bob", "pw"}), StartsWith("-BUSY"));
    EXPECT_THAT(while_busy(other, {"AUTH", "bob", "wrong"}), StartsWith("-BUSY"));
    EXPECT_THAT(while_busy(connect(), {"SCRIPT", "KILL"}), StartsWith("-BUSY"));
    EXPECT_EQ(while_busy(other, {"SCRIPT", "KILL"}), kOk);
  };
  Session& session = connect();
  run(session, {"MULTI"});
  run(session, {"ACL", "SETUSER", "bob", "on", ">pw", "+@all"});
  run(session, {"EVAL", "while true do end", "0"});
  EXPECT_THAT(run(session, {"EXEC"}), HasSubstr("killed by user"));
}

TEST_F(Scripting, BusyScriptIsKilledAndTakenBack) {
  set_option("busy-reply-threshold", "1");
  host.while_busy = [&] {
    Session& other = connect();
    EXPECT_THAT(while_busy(other, {"GET", "k"}), StartsWith("-BUSY"));
    EXPECT_THAT(while_busy(other, {"FUNCTION", "KILL"}), StartsWith("-BUSY"));
    EXPECT_THAT(while_busy(other, {"SHUTDOWN"}), StartsWith("-BUSY"));
    EXPECT_EQ(while_busy(other, {"REPLCONF", "HELLO"}), "waits");
    EXPECT_EQ(while_busy(other, {"WATCH", "k"}), "waits");
    other.authenticated = false;
    EXPECT_THAT(while_busy(other, {"SCRIPT", "KILL"}), StartsWith("-NOAUTH"));
    EXPECT_EQ(while_busy(connect(), {"SCRIPT", "KILL"}), kOk);
  };
  expect_taken_back(kWritesForEver, "killed by user");
}

TEST_F(Scripting, ShutdownNosaveEndsTheScriptFirst) {
  set_option("busy-reply-threshold", "1");
  host.while_busy = [&] { EXPECT_EQ(while_busy(connect(), {"SHUTDOWN", "NOSAVE"}), "waits"); };
  expect_taken_back(kWritesForEver, "killed by user");
}

TEST_F(Scripting, SlowLogBlamesTheScriptAndItsKeysDoNotExpireMeanwhile) {
  set_option("busy-reply-threshold", "1");
  host.us_per_look = 2000;
  host.while_busy = [&] { host.monotonic_now_us += 100'000; };
  EXPECT_EQ(
      eval("redis.call('psetex', 'k', 1, 1) for i = 1, 1e6 do end return redis.call('pttl', 'k')"),
      ":1\r\n");
  EXPECT_EQ(run({"SLOWLOG", "LEN"}), ":1\r\n");
}

TEST_F(Scripting, FunctionsFollowATransactionThatIsTakenBack) {
  set_option("script-time-limit-ms", "1");
  load("return 1");
  run({"MULTI"});
  load("return 2");
  run({"FCALL", "f", "0"});
  load(kWritesForEver);
  run({"FCALL", "f", "0"});
  EXPECT_THAT(run({"EXEC"}), StartsWith("-EXECABORT"));
  EXPECT_EQ(run({"FCALL", "f", "0"}), ":1\r\n");
}

TEST_F(Scripting, PauseOfWritesHoldsOnlyScriptsThatMayWrite) {
  run({"CLIENT", "PAUSE", "10000", "WRITE"});
  EXPECT_EQ(eval("#!lua flags=no-writes\nreturn 1"), ":1\r\n");
  EXPECT_EQ(execute(connect(), {"EVAL", "return 1", "0"}), Execution::kComeAgain);
}

TEST_F(Scripting, OnAFullDiskScriptsOnlyRead) {
  host.disk.set_capacity(0);
  ASSERT_THAT(run({"SET", "large", std::string(8 << 20, 'x')}), StartsWith("-MISCONF"));
  EXPECT_EQ(eval("return redis.call('exists', 'k')"), ":0\r\n");
  EXPECT_THAT(eval("return redis.call('incr', 'k')"), StartsWith("-MISCONF"));
  EXPECT_THAT(eval("#!lua\nreturn 1"), StartsWith("-MISCONF"));
}

TEST_F(Scripting, InvalidationComesInTheClientsProtocolNotInTheScripts) {
  run({"HELLO", "3"});
  run({"CLIENT", "TRACKING", "ON"});
  run({"GET", "k"});
  EXPECT_EQ(eval("return redis.call('incr', 'k')"),
            ":1\r\n>2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n");
}

TEST_F(Scripting, PushesToItsOwnClientAreNotTakenForReplies) {
  run({"MONITOR"});
  const std::string output = eval("redis.call('ping') return redis.call('echo', 'x')");
  EXPECT_THAT(output, StartsWith("$1\r\nx\r\n+"));
  EXPECT_THAT(output, HasSubstr("[0 lua] \"ping\""));
}

TEST_F(Scripting, InvalidShutdownKillsNothing) {
  set_option("busy-reply-threshold", "1");
  host.while_busy = [&] {
    for (const char* word : {"garbage", "SAVE", "ABORT"}) {
      EXPECT_THAT(while_busy(connect(), {"SHUTDOWN", "NOSAVE", word}), StartsWith("-BUSY"));
    }
  };
  EXPECT_EQ(eval("for i = 1, 1e6 do end return 1"), ":1\r\n");
}

TEST_F(Scripting, ScriptsShareTheirTimeInATransactionButNotInAPipeline) {
  set_option("busy-reply-threshold", "5");
  set_option("script-time-limit-ms", "10");
  bool busy = false;
  host.while_busy = [&] { busy = true; };
  const std::string medium = "for i = 1, 1e5 do end return 1";
  for (int i = 0; i < 50; ++i) EXPECT_EQ(eval(medium), ":1\r\n");
  EXPECT_FALSE(busy);
  run({"MULTI"});
  for (int i = 0; i < 50; ++i) eval(medium);
  EXPECT_THAT(run({"EXEC"}), testing::ContainsRegex("^-EXECABORT.*script-time-limit-ms"));
  EXPECT_TRUE(busy);
}

TEST_F(Scripting, LongPipelineOfScriptsLetsTheLoopTurn) {
  for (int i = 0; i < 2; ++i) run_for_ms(60, "");
  EXPECT_EQ(execute(*client, {"EVAL", "return 1", "0"}), Execution::kComeAgain);
  EXPECT_EQ(run(connect(), {"SET", "k", "v"}), kOk);
  tick();
  EXPECT_EQ(eval("return 1"), ":1\r\n");
}

TEST_F(Scripting, WaiterThatLeftDuringALongScriptGetsNothing) {
  Session &leaves = connect(), &stays = connect();
  run(leaves, {"BLPOP", "q", "0.1"});
  run(stays, {"BLPOP", "q", "0"});
  run_for_ms(200, "redis.call('lpush', 'q', 'job')");
  for (int i = 0; i < 3; ++i) tick();
  EXPECT_EQ(execute(*client, {"EVAL", "return 1", "0"}), Execution::kComeAgain);
  node->disconnect(leaves);
  tick();
  settle();
  EXPECT_THAT(take(stays), HasSubstr("job"));
}

TEST_F(Scripting, NoScriptBeginsWhileTheNodeStops) {
  execute(connect(), {"SHUTDOWN", "NOSAVE"});
  EXPECT_EQ(execute(connect(), {"EVAL_RO", "return 1", "0"}), Execution::kComeAgain);
}

TEST_F(Scripting, ScriptsOfATransactionShareTheTimeForCompiling) {
  const std::string body = std::string(100'000, ' ') + "return ";
  host.us_per_look = 300'000;
  run({"MULTI"});
  for (const char* result : {"1", "2"}) eval(body + result);
  EXPECT_THAT(run({"EXEC"}), AllOf(StartsWith("-EXECABORT"), HasSubstr("more than 5 seconds")));
  host.stopwatch_now_us += 60'000'000;
  tick();
  EXPECT_EQ(eval(body + "2"), ":2\r\n");
}

TEST_F(Scripting, TimeLimitOfCompilingIsNotKeptUnderARequestId) {
  const std::string body = std::string(100'000, ' ') + "return redis.call('incr', 'n')";
  const int64_t us_per_look = std::exchange(host.us_per_look, 1'000'000);
  EXPECT_THAT(run({"ONCE", "id", "EVAL", body, "0"}), HasSubstr("more than 5 seconds"));
  host.us_per_look = us_per_look;
  host.stopwatch_now_us += 100'000'000;
  tick();
  EXPECT_EQ(run({"ONCE", "id", "EVAL", body, "0"}), ":1\r\n");
}

TEST_F(Scripting, PostponedScriptThatFailsToCompileIsNotCompiledAtEachTick) {
  const std::string body = std::string(100'000, ' ') + "return return";
  run({"CLIENT", "PAUSE", "100000", "WRITE"});
  Session& session = connect();
  const auto compile_us = [&] {
    const int64_t begin_us = host.stopwatch_now_us;
    const int64_t us_per_look = std::exchange(host.us_per_look, 100'000);
    EXPECT_EQ(execute(session, {"EVAL", body, "0"}), Execution::kComeAgain);
    host.us_per_look = us_per_look;
    return host.stopwatch_now_us - begin_us;
  };
  const int64_t first_us = compile_us();
  tick();
  EXPECT_LT(compile_us(), first_us / 4);
}

TEST_F(Scripting, CompilingHasATimeLimitUnlessTheCodeIsStored) {
  const std::string body = std::string(100'000, ' ') + "return 1";
  run({"SCRIPT", "LOAD", body});
  load(body);
  restart();
  host.us_per_look = 1'000'000;
  EXPECT_THAT(eval(body + "0"), HasSubstr("more than 5 seconds"));
  EXPECT_THAT(load(body + "0"), HasSubstr("more than 5 seconds"));
  EXPECT_EQ(run({"EVALSHA", sha1_hex(body), "0"}), ":1\r\n");
  EXPECT_EQ(run({"FCALL", "f", "0"}), ":1\r\n");
}

TEST_F(Scripting, CallWithMostArgumentsGetsItsReply) {
  EXPECT_EQ(eval("local keys = {} for i = 1, 7999 do keys[i] = 'k' end "
                 "return #redis.call('mget', unpack(keys))"),
            ":7999\r\n");
}

TEST_F(Scripting, DescriptionsOfFunctionsAreLimited) {
  set_option("script-memory-limit", "16mb");
  const auto describe = [&](std::string_view name) {
    return run({"FUNCTION", "LOAD", "REPLACE",
                base::concat("#!lua name=", name, "\nlocal text = ('x'):rep(1e6) for i = 1, 10 do ",
                             "redis.register_function{function_name = '", name,
                             "' .. i, description = text, callback = function() end} end")});
  };
  EXPECT_EQ(describe("a"), "$1\r\na\r\n");
  EXPECT_THAT(describe("b"), HasSubstr("script-memory-limit"));
  EXPECT_EQ(describe("a"), "$1\r\na\r\n");
}

}  // namespace
}  // namespace kvorum::server
