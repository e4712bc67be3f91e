// Commands that wait for a key, at a node alone. Most cases were bugs of other servers; the numbers
// are those of their issues.
#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

class KeyWaitTest : public NodeFixture {
 protected:
  Session& waiter(const std::vector<std::string>& words) {
    Session& session = connect();
    EXPECT_EQ(run(session, words), "");
    return session;
  }
  void pass_ms(int64_t ms) {
    advance_ms(ms);
    node->tick();
    settle();
  }
  static std::string popped(const std::string& key, const std::string& element) {
    return "*2\r\n$1\r\n" + key + "\r\n$1\r\n" + element + "\r\n";
  }
};

// Redis 15452.
TEST_F(KeyWaitTest, SortStoreWakesAlsoWhereItReplacesAnotherType) {
  run({"RPUSH", "from", "2", "1"});
  for (const bool replaces : {false, true}) {
    Session& session = waiter({"BLPOP", "q", "0"});
    if (replaces) run({"SET", "q", "string"});
    EXPECT_EQ(run({"SORT", "from", "STORE", "q"}), ":2\r\n");
    EXPECT_EQ(take(session), popped("q", "1"));
    run({"DEL", "q"});
  }
}

// Dragonfly 2857.
TEST_F(KeyWaitTest, BrpoplpushWakesTheWaiterOfItsDestination) {
  Session& last = waiter({"BLPOP", "c", "0"});
  waiter({"BRPOPLPUSH", "b", "c", "0"});
  run({"RPUSH", "a", "x"});
  EXPECT_EQ(run({"BRPOPLPUSH", "a", "b", "0"}), "$1\r\nx\r\n");
  EXPECT_EQ(take(last), popped("c", "x"));
  EXPECT_EQ(run({"DBSIZE"}), ":0\r\n");
}

// Dragonfly 6738.
TEST_F(KeyWaitTest, RepliesBeforeItInAPipelineAreNotHeldBack) {
  Session& session = connect();
  execute(session, {"SET", "k", "v"});
  execute(session, {"PING"});
  EXPECT_EQ(run(session, {"BLPOP", "q", "0"}), "+OK\r\n+PONG\r\n");
}

// Redis 12324: all waiters of one key come before those that they wake.
TEST_F(KeyWaitTest, AWaiterThatWakesAnotherKeepsTheOrder) {
  Session& woken = waiter({"BLMPOP", "0", "1", "b", "LEFT", "COUNT", "9"});
  waiter({"BLMOVE", "a", "b", "LEFT", "RIGHT", "0"});
  waiter({"BLMOVE", "a", "b", "LEFT", "RIGHT", "0"});
  run({"RPUSH", "a", "1", "2"});
  EXPECT_EQ(take(woken), "*2\r\n$1\r\nb\r\n" + popped("1", "2"));
}

// Redis 14165.
TEST_F(KeyWaitTest, ACommandThatAPauseHasPostponedTimesOut) {
  Session& before = waiter({"BLPOP", "q", "0.05"});
  run({"CLIENT", "PAUSE", "100", "WRITE"});
  Session& during = connect();
  EXPECT_EQ(execute(during, {"BLPOP", "q", "0.05"}), Execution::kComeAgain);
  pass_ms(101);
  EXPECT_EQ(take(before), "*-1\r\n");
  ASSERT_TRUE(during.open());
  EXPECT_EQ(run(during, {"BLPOP", "q", "0.05"}), "");
  pass_ms(49);
  EXPECT_EQ(take(during), "");
  pass_ms(1);
  EXPECT_EQ(take(during), "*-1\r\n");
}

TEST_F(KeyWaitTest, BlmoveAnswersANullArrayOnlyIfItHasWaited) {
  Session& session = waiter({"BLMOVE", "a", "b", "LEFT", "LEFT", "0.001"});
  pass_ms(1);
  EXPECT_EQ(take(session), "*-1\r\n");
  run({"MULTI"});
  run({"BLMOVE", "a", "b", "LEFT", "LEFT", "0"});
  EXPECT_EQ(run({"EXEC"}), "*1\r\n$-1\r\n");
}

TEST_F(KeyWaitTest, AWaiterForSeveralKeysIsServedOnce) {
  Session& session = waiter({"BLPOP", "a", "b", "a", "0"});
  run({"MULTI"});
  run({"RPUSH", "a", "1", "2"});
  run({"RPUSH", "b", "3"});
  run({"EXEC"});
  EXPECT_EQ(take(session), popped("a", "1"));
  EXPECT_TRUE(session.open());
  EXPECT_EQ(run({"EXISTS", "a", "b"}), ":2\r\n");
}

}  // namespace
}  // namespace kvorum::server
