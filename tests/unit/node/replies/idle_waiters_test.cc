// Many clients wait, and few get something: only their commands may run again.
#include <string>
#include <vector>

#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

class IdleWaitersTest : public NodeFixture {
 protected:
  using Words = std::vector<std::string>;
  static constexpr int kIdle = 200;

  IdleWaitersTest() {
    set_option("slowlog-log-slower-than", "0");
    set_option("slowlog-max-len", "100000");
  }
  std::vector<Session*> waiters(int count, const Words& words) {
    std::vector<Session*> sessions;
    for (int i = 0; i < count; ++i) {
      EXPECT_EQ(run(*sessions.emplace_back(&connect()), words), "");
    }
    return sessions;
  }
  std::vector<Session*> readers(int count, const std::string& group) {
    run({"XGROUP", "CREATE", "s", group, "$", "MKSTREAM"});
    return waiters(count, {"XREADGROUP", "GROUP", group, "c", "COUNT", "1", "BLOCK", "0", "STREAMS",
                           "s", ">"});
  }
  // How many commands ran again because of this one. The slow log has each run.
  int woken_by(const Words& words) {
    run({"SLOWLOG", "RESET"});
    run(words);
    return std::stoi(run({"SLOWLOG", "LEN"}).substr(1)) - 2;
  }
  static std::string entry(const std::string& id) {
    return "*1\r\n*2\r\n$1\r\ns\r\n*1\r\n*2\r\n$3\r\n" + id + "\r\n*2\r\n$1\r\nf\r\n$1\r\nv\r\n";
  }
};

TEST_F(IdleWaitersTest, AnEntryWakesTheFirstReaderOfEachGroup) {
  const auto one = readers(kIdle, "one"), other = readers(kIdle, "other");
  for (const size_t i : {0u, 1u, 2u}) {
    const std::string id = "1-" + std::to_string(i);
    EXPECT_EQ(woken_by({"XADD", "s", id, "f", "v"}), 2);
    EXPECT_EQ(take(*one[i]), entry(id));
    EXPECT_EQ(take(*other[i]), entry(id));
  }
}

TEST_F(IdleWaitersTest, AGroupThatHasNothingNewHidesNoOther) {
  readers(kIdle, "ahead");
  run({"XGROUP", "SETID", "s", "ahead", "9-0"});
  const auto served = readers(3, "behind");
  run({"MULTI"});
  for (const char* id : {"1-0", "2-0"}) run({"XADD", "s", id, "f", "v"});
  run({"EXEC"});
  EXPECT_EQ(take(*served[0]), entry("1-0"));
  EXPECT_EQ(take(*served[1]), entry("2-0"));
  EXPECT_EQ(woken_by({"XADD", "s", "3-0", "f", "v"}), 1);
}

TEST_F(IdleWaitersTest, TheEndOfAGroupWakesOnlyItsReaders) {
  const auto stay = readers(kIdle, "stays"), go = readers(3, "goes");
  EXPECT_EQ(woken_by({"XGROUP", "DESTROY", "s", "goes"}), 3);
  EXPECT_THAT(take(*go[2]), testing::StartsWith("-NOGROUP"));
  EXPECT_EQ(woken_by({"DEL", "s"}), kIdle);
  EXPECT_THAT(take(*stay.back()), testing::StartsWith("-NOGROUP"));
}

TEST_F(IdleWaitersTest, AnEntryWakesNoReaderOfLaterIds) {
  const auto late = waiters(kIdle, {"XREAD", "BLOCK", "0", "STREAMS", "s", "5-0"});
  const auto early = waiters(2, {"XREAD", "BLOCK", "0", "STREAMS", "s", "s", "9-0", "$"});
  EXPECT_EQ(woken_by({"XADD", "s", "5-0", "f", "v"}), 2);
  EXPECT_EQ(take(*early[1]), entry("5-0"));
  EXPECT_EQ(woken_by({"XADD", "s", "5-1", "f", "v"}), kIdle);
  EXPECT_EQ(take(*late.back()), entry("5-1"));
}

TEST_F(IdleWaitersTest, AnEntryThatIsTrimmedAtOnceWakesNobody) {
  readers(kIdle, "g");
  waiters(kIdle, {"XREAD", "BLOCK", "0", "STREAMS", "s", "$"});
  EXPECT_EQ(woken_by({"XADD", "s", "MAXLEN", "0", "*", "f", "v"}), 0);
}

TEST_F(IdleWaitersTest, APushWakesOneWaiterForEachElement) {
  waiters(kIdle, {"BZPOPMIN", "q", "0"});
  const auto workers = waiters(kIdle, {"BLPOP", "q", "q", "0"});
  node->disconnect(*workers[0]);
  EXPECT_EQ(woken_by({"RPUSH", "q", "a", "b"}), 2);
  EXPECT_EQ(take(*workers[1]), "*2\r\n$1\r\nq\r\n$1\r\na\r\n");
  EXPECT_EQ(take(*workers[2]), "*2\r\n$1\r\nq\r\n$1\r\nb\r\n");
}

TEST_F(IdleWaitersTest, OnlyWaitersWhoseTimeIsOverGetNil) {
  const auto late = waiters(2, {"BLPOP", "q", "2"}), soon = waiters(3, {"BLPOP", "q", "1"});
  node->disconnect(*soon[1]);
  advance_ms(1000);
  tick();
  settle();
  EXPECT_EQ(take(*soon[0]) + take(*soon[2]), "*-1\r\n*-1\r\n");
  EXPECT_EQ(woken_by({"RPUSH", "q", "a"}), 1);
  advance_ms(1000);
  tick();
  settle();
  EXPECT_EQ(take(*late[0]), "*2\r\n$1\r\nq\r\n$1\r\na\r\n");
  EXPECT_EQ(take(*late[1]), "*-1\r\n");
}

}  // namespace
}  // namespace kvorum::server
