// Commands that make far more than they get: at a limit they are refused, and nothing of them
// stays.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

class TooLarge : public NodeFixture {
 protected:
  using Words = std::vector<std::string>;

  TooLarge() {
    run({"SET", "string", element});
    run({"HSET", "hash", "field", element});
    for (const char* last : {"1", "2"}) {
      run({"SADD", "set", element + last});
      run({"ZADD", "sorted", "1", element + last});
    }
    run({"RPUSH", "list", element + element});
    set_option("max-record-bytes", "1mb");
    set_option("max-reply-bytes", "1mb");
    set_option("notify-keyspace-events", "EA");
    run(listener, {"PSUBSCRIBE", "*"});
  }

  static Words repeated(Words words, const Words& more, int times) {
    for (int i = 0; i < times; ++i) words.insert(words.end(), more.begin(), more.end());
    return words;
  }
  void expect_refused(const Words& words, std::string_view option) {
    SCOPED_TRACE(words[0]);
    const auto digest = node->keyspace().digest();
    const auto last = node->log().last();
    take(listener);
    const std::string reply = run(words).substr(0, 200);
    EXPECT_THAT(reply, testing::StartsWith(words[0] == "EXEC" ? "-EXECABORT " : "-ERR "));
    EXPECT_THAT(reply, testing::EndsWith(std::string(option) + "\r\n"));
    EXPECT_EQ(node->keyspace().digest(), digest);
    EXPECT_EQ(node->log().last(), last);
    EXPECT_EQ(take(listener).substr(0, 200), "");
  }
  void expect_log_goes_on() {
    EXPECT_EQ(run({"SET", "after", "1"}), kOk);
    const auto digest = node->keyspace().digest();
    restart();
    EXPECT_EQ(node->keyspace().digest(), digest);
  }

  const std::string element = std::string(600'000, 'e');  // one is within the limits, two are not
  Session& listener = connect();
};

TEST_F(TooLarge, AMoveIsNotRefusedBetweenItsTwoChanges) {
  expect_refused({"SMOVE", "set", "other", element + "1"}, "max-record-bytes");
  expect_refused({"LMOVE", "list", "other", "LEFT", "LEFT"}, "max-record-bytes");
  expect_refused({"RPOPLPUSH", "list", "list"}, "max-record-bytes");
  expect_log_goes_on();
}

TEST_F(TooLarge, AWaitingMoveGetsTheErrorAndTheElementStays) {
  Session& waiter = connect();
  EXPECT_EQ(run(waiter, {"BLMOVE", "queue", "other", "LEFT", "LEFT", "0"}), "");
  EXPECT_EQ(run({"RENAME", "list", "queue"}), kOk);
  EXPECT_THAT(take(waiter), testing::StartsWith("-ERR the changes"));
  EXPECT_EQ(run({"LLEN", "queue"}), ":1\r\n");
}

TEST_F(TooLarge, AStoreLeavesItsDestinationAlone) {
  expect_refused({"SUNIONSTORE", "hash", "set"}, "max-record-bytes");
  expect_refused({"ZINTERSTORE", "hash", "2", "set", "sorted"}, "max-record-bytes");
  expect_refused({"ZRANGESTORE", "hash", "sorted", "0", "-1"}, "max-record-bytes");
  expect_refused(repeated({"SORT", "list", "ALPHA", "STORE", "hash"}, {"GET", "#"}, 5000),
                 "max-record-bytes");
}

TEST_F(TooLarge, ManyChangesOfALongKeyAreTakenBack) {
  expect_refused(repeated({"BITFIELD", element}, {"INCRBY", "u8", "0", "1"}, 5000),
                 "max-record-bytes");
  expect_log_goes_on();
}

TEST_F(TooLarge, ATransactionIsTakenBackAsAWhole) {
  run({"MULTI"});
  run({"DEL", "list"});
  run({"HSET", "hash", "new", "1"});
  run({"HGET", "hash", "new"});
  run({"PUBLISH", "channel", "message"});
  for (const char* key : {"a", "b", "c"}) run({"BITOP", "NOT", key, "string"});
  expect_refused({"EXEC"}, "max-record-bytes");

  run({"MULTI"});
  run({"DEL", "list"});
  for (int i = 0; i < 3; ++i) run({"GET", "string"});
  expect_refused({"EXEC"}, "max-reply-bytes");
  expect_log_goes_on();
}

TEST_F(TooLarge, RepliesThatRepeatValuesEndAtTheLimit) {
  expect_refused({"SRANDMEMBER", "set", "-100"}, "max-reply-bytes");
  expect_refused({"ZRANDMEMBER", "sorted", "-100"}, "max-reply-bytes");
  expect_refused({"HRANDFIELD", "hash", "-100", "WITHVALUES"}, "max-reply-bytes");
  expect_refused(repeated({"MGET"}, {"string"}, 100), "max-reply-bytes");
  expect_refused(repeated({"HMGET", "hash"}, {"field"}, 100), "max-reply-bytes");
  expect_refused(repeated({"SORT", "list", "ALPHA"}, {"GET", "#"}, 100), "max-reply-bytes");
  EXPECT_GT(run({"SMEMBERS", "set"}).size(), 2 * element.size());
}

TEST_F(TooLarge, EntriesThatDoNotFitIntoTheReplyAreNotDelivered) {
  run({"XADD", "stream", "1-1", "field", element});
  run({"XGROUP", "CREATE", "stream", "group", "0"});
  const auto ten_times = [](const Words& words, const char* first_id) {
    return repeated(repeated(repeated(words, {"stream"}, 10), {first_id}, 1), {"0"}, 9);
  };
  expect_refused(ten_times({"XREAD", "STREAMS"}, "0"), "max-reply-bytes");
  expect_refused(ten_times({"XREADGROUP", "GROUP", "group", "ann", "STREAMS"}, ">"),
                 "max-reply-bytes");
  run({"XREADGROUP", "GROUP", "group", "ann", "STREAMS", "stream", ">"});
  expect_refused(repeated({"XCLAIM", "stream", "group", "bob", "0"}, {"1-1"}, 10),
                 "max-reply-bytes");
  expect_log_goes_on();
}

TEST_F(TooLarge, EarlierRepliesOfAPipelineDoNotCount) {
  for (int i = 0; i < 3; ++i) execute(*client, {"GET", "string"});
  EXPECT_TRUE(run({"MGET", "absent"}).ends_with("*1\r\n$-1\r\n"));
}

}  // namespace
}  // namespace kvorum::server
