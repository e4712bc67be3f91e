// CLIENT ROLLBACK on one node.
#include <string>
#include <vector>

#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class RollbackTest : public NodeFixture {
 protected:
  RollbackTest() {
    run({"SET", "text", "abc"});
    EXPECT_EQ(run({"CLIENT", "ROLLBACK", "ON"}), kOk);
  }
  // A transaction with these commands, and then one that fails.
  std::string fail_after(const std::vector<std::vector<std::string>>& commands) {
    run({"MULTI"});
    for (const auto& words : commands) run(words);
    run({"INCR", "text"});
    return run({"EXEC"});
  }
};

TEST_F(RollbackTest, AFailedTransactionLeavesNoChangeAndNamesTheCause) {
  run({"RPUSH", "list", "a", "b"});
  const storage::Digest digest = node->keyspace().digest();
  const storage::Position last = node->log().last();
  EXPECT_EQ(fail_after({{"LPOP", "list"}, {"FLUSHALL"}, {"SELECT", "3"}, {"SET", "text", "x"}}),
            "-EXECABORT Transaction rolled back because command 5 (incr) failed: ERR value is not "
            "an integer or out of range\r\n");
  EXPECT_EQ(node->keyspace().digest(), digest);
  EXPECT_EQ(node->log().last(), last);
  EXPECT_EQ(client->database, 0);
  EXPECT_THAT(run({"INFO", "stats"}), HasSubstr("rollbacks:1\r\n"));
}

TEST_F(RollbackTest, AMonitorDoesNotWaitForTheRecordThatWasTakenBack) {
  Session& monitor = connect();
  execute(monitor, {"MONITOR"});
  fail_after({{"SET", "k", "v"}});
  EXPECT_THAT(take(monitor), testing::AllOf(HasSubstr("\"SET\""), HasSubstr("\"EXEC\"")));
}

TEST_F(RollbackTest, SubscriptionsAreRefused) {
  EXPECT_THAT(fail_after({{"SUBSCRIBE", "c"}}), HasSubstr("cannot be rolled back"));
  EXPECT_FALSE(client->subscriptions.any());
}

TEST_F(RollbackTest, ATransactionThatSucceedsStays) {
  EXPECT_EQ(fail_after({{"DEL", "text"}}), "*2\r\n:1\r\n:1\r\n");
  EXPECT_EQ(run({"GET", "text"}), "$1\r\n1\r\n");
}

TEST_F(RollbackTest, AScriptIsTakenBackIfItsOwnReplyIsAnError) {
  const auto ending = [](const std::string& end) {
    return std::vector<std::string>{"EVAL", "redis.call('INCR', 'n') " + end, "0"};
  };
  EXPECT_THAT(run(ending("redis.call('LPOP', 'n')")), StartsWith("-WRONGTYPE"));
  EXPECT_EQ(run(ending("return redis.error_reply('POOR no money')")), "-POOR no money\r\n");
  EXPECT_THAT(fail_after({ending(""), ending("error('no')")}), HasSubstr("command 2 (eval)"));
  EXPECT_EQ(run({"EXISTS", "n"}), ":0\r\n");
  run(ending("redis.pcall('LPOP', 'n')"));
  EXPECT_EQ(run({"GET", "n"}), "$1\r\n1\r\n");
}

TEST_F(RollbackTest, ALibraryIsTakenBackToo) {
  const auto load = [](const std::string& result) {
    return std::vector<std::string>{
        "FUNCTION", "LOAD", "REPLACE",
        "#!lua name=l\nredis.register_function('f', function() return " + result + " end)"};
  };
  run(load("1"));
  EXPECT_THAT(fail_after({load("2"), {"FCALL", "f", "0"}}), HasSubstr("command 3"));
  EXPECT_EQ(run({"FCALL", "f", "0"}), ":1\r\n");
}

TEST_F(RollbackTest, OffAndResetBringBackWhatRedisDoes) {
  EXPECT_THAT(run({"CLIENT", "INFO"}), HasSubstr(" rollback=on"));
  run({"CLIENT", "ROLLBACK", "OFF"});
  EXPECT_THAT(fail_after({{"INCR", "n"}}), StartsWith("*2\r\n:1\r\n-ERR"));
  run({"CLIENT", "ROLLBACK", "ON"});
  run({"RESET"});
  EXPECT_THAT(fail_after({{"INCR", "n"}}), StartsWith("*2\r\n:2\r\n-ERR"));
}

TEST_F(RollbackTest, SubscribersAndWaitersNoticeNothing) {
  set_option("notify-keyspace-events", "KEA");
  Session &subscriber = connect(), &waiter = connect();
  run(subscriber, {"PSUBSCRIBE", "*"});
  run(waiter, {"BLPOP", "jobs", "0"});
  fail_after({{"RPUSH", "jobs", "a"}, {"PUBLISH", "news", "x"}});
  EXPECT_EQ(take(subscriber), "");
  EXPECT_EQ(take(waiter), "");
  run({"RPUSH", "jobs", "b"});
  EXPECT_EQ(take(waiter), "*2\r\n$4\r\njobs\r\n$1\r\nb\r\n");
}

TEST_F(RollbackTest, WatchSeesOnlyChangesThatStay) {
  Session &early = connect(), &late = connect();
  run(early, {"WATCH", "k"});
  run({"SET", "k", "stays"});
  run(late, {"WATCH", "k"});
  fail_after({{"SET", "k", "goes"}});
  run(early, {"MULTI"});
  run(late, {"MULTI"});
  EXPECT_EQ(run(early, {"EXEC"}), "*-1\r\n");
  EXPECT_EQ(run(late, {"EXEC"}), "*0\r\n");
}

TEST_F(RollbackTest, TheErrorWaitsForWhatItShows) {
  run({"MULTI"});
  run({"SET", "other", "1"});
  run({"INCR", "k"});
  execute(connect(), {"SET", "k", "not committed"});
  execute(*client, {"EXEC"});
  EXPECT_EQ(take(*client), "");
  settle();
  EXPECT_THAT(take(*client), StartsWith("-EXECABORT"));
}

TEST_F(RollbackTest, WhatWasFoundExpiredStaysGoneIfTheClockGoesBack) {
  run({"SET", "k", "v", "PX", "100"});
  run({"HSET", "h", "due", "1", "stays", "2"});
  run({"HPEXPIRE", "h", "100", "FIELDS", "1", "due"});
  advance_ms(200);
  EXPECT_THAT(
      fail_after({{"HLEN", "h"}, {"SWAPDB", "0", "1"}, {"SELECT", "1"}, {"RENAME", "k", "l"}}),
      HasSubstr("no such key"));
  EXPECT_THAT(run({"INFO", "stats"}), HasSubstr("expired_keys:1\r\nexpired_subkeys:1\r\n"));
  host.wall_now_us -= 200'000;
  restart();
  EXPECT_EQ(node->keyspace().find(0, "k"), nullptr);
  EXPECT_FALSE(node->keyspace().find(0, "h")->fields_expire());
}

}  // namespace
}  // namespace kvorum::server
