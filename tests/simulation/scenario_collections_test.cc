// Collections through changes of the leader and of the clocks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/simulation/scenario_support.h"
#include "tests/support/keyspace_contents.h"

namespace kvorum::simulation {
namespace {

using testing::HasSubstr;

class ScenarioCollectionsTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NO_FATAL_FAILURE(story_.elect()); }

  std::string ask(std::initializer_list<std::string_view> words) {
    return story_.client(story_.leader()).ask(words);
  }
  storage::ModelContents contents(Endpoint id) {
    return storage::contents_of(story_.node(id).node()->keyspace());
  }
  // The leader is cut off, executes these commands and is deposed. Then it leads again.
  void expect_undone(std::initializer_list<std::initializer_list<std::string_view>> commands) {
    const Endpoint old = story_.leader();
    const storage::ModelContents before = contents(old);
    ScenarioClient client = story_.client(old);
    story_.cut_off(old);
    for (const auto& words : commands) {
      const storage::Position last = log_of(story_, old).last();
      ASSERT_EQ(client.ask(words, 5), "silence");
      ASSERT_NE(log_of(story_, old).last(), last) << *words.begin();
    }
    story_.run_ms(2000);
    ASSERT_FALSE(story_.node(old).leads());
    ASSERT_TRUE(contents(old) == before);
    story_.reconnect();
    story_.run_ms(2000);
    story_.hand_over(old);
  }
  void set_all_clocks(int64_t offset_us) {
    for (Endpoint id = 1; id <= 3; ++id) {
      story_.node(id).clock().set_wall_offset(story_.simulation().world().now_us(), offset_us);
    }
    story_.run_ms(1000);
  }

  Scenario story_{3};
  const std::string long_ = std::string(700, 'x');  // two of these do not fit into one leaf
};

TEST_F(ScenarioCollectionsTest, UndoBringsBackFieldsWithTheirExpiries) {
  ASSERT_EQ(ask({"HSET", "hash", "a", long_, "b", long_, "c", "1", "d", "2", "e", "3"}), "5");
  ASSERT_EQ(ask({"HEXPIRE", "hash", "60", "FIELDS", "3", "c", "d", "e"}), "[1 1 1]");
  ASSERT_NO_FATAL_FAILURE(expect_undone({{"HSET", "hash", "c", "new"},
                                         {"HDEL", "hash", "d"},
                                         {"HPERSIST", "hash", "FIELDS", "1", "e"},
                                         {"HEXPIRE", "hash", "60", "FIELDS", "1", "a"}}));
  EXPECT_EQ(ask({"HLEN", "hash"}), "5");
  set_all_clocks(100 * kSecondUs);
  EXPECT_EQ(ask({"HLEN", "hash"}), "2");
  story_.expect_recovery();
}

TEST_F(ScenarioCollectionsTest, UndoBringsBackADocumentAndAFilter) {
  const std::string text = R"({"n":9,"list":[1],"long":")" + std::string(5000, 'x') + R"("})";
  ASSERT_EQ(ask({"JSON.SET", "document", "$", text}), "OK");
  ASSERT_EQ(ask({"BF.INSERT", "filter", "CAPACITY", "2", "ITEMS", "a"}), "[1]");
  ASSERT_NO_FATAL_FAILURE(expect_undone({{"JSON.NUMINCRBY", "document", "$.n", "1"},
                                         {"JSON.ARRAPPEND", "document", "$.list", "2"},
                                         {"JSON.DEL", "document", "$.long"},
                                         {"BF.MADD", "filter", "b", "c", "d"}}));
  EXPECT_EQ(ask({"JSON.GET", "document"}), text);
  EXPECT_EQ(ask({"BF.MADD", "filter", "a", "b", "c"}), "[0 1 1]");
  story_.expect_recovery();
}

TEST_F(ScenarioCollectionsTest, TheIndexOfALongDocumentFollowsAnUndo) {
  std::string text = R"({"list":[0)";
  for (int i = 1; i < 5000; ++i) text += "," + std::to_string(i);
  text += R"(],"a":1,"b":2})";
  ASSERT_EQ(ask({"JSON.SET", "document", "$", text}), "OK");
  ASSERT_NO_FATAL_FAILURE(expect_undone({{"JSON.ARRTRIM", "document", "$.list", "100", "-100"},
                                         {"JSON.MERGE", "document", "$", R"({"a":null,"c":3})"}}));
  EXPECT_EQ(ask({"JSON.GET", "document", "$.list[2500,-1]"}), "[2500,4999]");
  EXPECT_EQ(ask({"JSON.GET", "document", "a"}), "1");
  story_.expect_recovery();
}

TEST_F(ScenarioCollectionsTest, UndoBringsBackAStreamWithItsPendingEntries) {
  for (const char* id : {"1-1", "1-2", "1-3"}) ASSERT_EQ(ask({"XADD", "s", id, "f", "v"}), id);
  ASSERT_EQ(ask({"XGROUP", "CREATE", "s", "g", "0"}), "OK");
  const std::string two = "[[s [[1-1 [f v]] [1-2 [f v]]]]]";
  ASSERT_EQ(ask({"XREADGROUP", "GROUP", "g", "one", "COUNT", "2", "STREAMS", "s", ">"}), two);
  ASSERT_NO_FATAL_FAILURE(expect_undone({{"XADD", "s", "2-1", "f", "v"},
                                         {"XREADGROUP", "GROUP", "g", "other", "STREAMS", "s", ">"},
                                         {"XCLAIM", "s", "g", "other", "0", "1-1"},
                                         {"XACK", "s", "g", "1-2"},
                                         {"XTRIM", "s", "MAXLEN", "1"}}));
  EXPECT_EQ(ask({"XREADGROUP", "GROUP", "g", "one", "STREAMS", "s", "0"}), two);
  EXPECT_EQ(ask({"XADD", "s", "1-*", "f", "v"}), "1-4");
  story_.expect_recovery();
}

TEST_F(ScenarioCollectionsTest, AnEntryIsAddedOnceThroughUndoAndAChangeOfTheLeader) {
  ASSERT_EQ(ask({"XADD", "s", "9000000000000-0", "f", "v"}), "9000000000000-0");
  ASSERT_EQ(ask({"XADD", "s", "IDMP", "p", "kept", "*", "f", "v"}), "9000000000000-1");
  ASSERT_NO_FATAL_FAILURE(expect_undone(
      {{"XADD", "s", "IDMP", "p", "lost", "*", "f", "v"}, {"XCFGSET", "s", "IDMP-MAXSIZE", "5"}}));
  EXPECT_EQ(ask({"XADD", "s", "IDMP", "p", "other", "*", "f", "v"}), "9000000000000-2");
  EXPECT_EQ(ask({"XADD", "s", "IDMP", "p", "lost", "*", "f", "v"}), "9000000000000-3");
  story_.hand_over(story_.follower());
  EXPECT_EQ(ask({"XADD", "s", "IDMP", "p", "kept", "*", "f", "v"}), "9000000000000-1");
  EXPECT_EQ(ask({"XLEN", "s"}), "4");
  story_.expect_recovery();
}

TEST_F(ScenarioCollectionsTest, AWaitingReaderClaimsAnEntryWhenItsTimeComesAtTheNextLeader) {
  ASSERT_EQ(ask({"XGROUP", "CREATE", "s", "g", "$", "MKSTREAM"}), "OK");
  ASSERT_EQ(ask({"XADD", "s", "1-1", "f", "v"}), "1-1");
  ASSERT_THAT(ask({"XREADGROUP", "GROUP", "g", "slow", "STREAMS", "s", ">"}), HasSubstr("1-1"));
  ScenarioClient reader = story_.client(story_.leader());
  ASSERT_EQ(reader.ask({"XREADGROUP", "GROUP", "g", "c", "BLOCK", "0", "CLAIM", "4000", "STREAMS",
                        "s", ">"},
                       50),
            "silence");
  story_.hand_over(story_.follower());
  EXPECT_EQ(ask({"XPENDING", "s", "g"}), "[1 1-1 1-1 [[slow 1]]]");
  story_.run_ms(4000);
  ASSERT_EQ(ask({"XPENDING", "s", "g"}), "[1 1-1 1-1 [[c 1]]]");
  EXPECT_THAT(reader.answer(), HasSubstr("[1-1 [f v] 40"));
  story_.expect_recovery();
}

TEST_F(ScenarioCollectionsTest, AChangeOfALargeCollectionLeavesItsCopyAlone) {
  ScenarioClient client = story_.client(story_.leader());
  ASSERT_EQ(client.ask({"SELECT", "1"}), "OK");  // other_databases.h
  ASSERT_EQ(client.ask({"RPUSH", "list", "a", long_, long_, long_, long_, long_, long_}), "7");
  ASSERT_EQ(client.ask({"COPY", "list", "copy"}), "1");
  ASSERT_EQ(client.ask({"LSET", "list", "0", "b"}), "OK");
  EXPECT_EQ(client.ask({"LINDEX", "copy", "0"}), "a");
  story_.expect_recovery();
}

TEST_F(ScenarioCollectionsTest, AListIsNotEmptyBeforeItsLastPopIsCommitted) {
  ASSERT_EQ(ask({"RPUSH", "list", "a"}), "1");
  ScenarioClient worker = story_.client(story_.leader()), reader = story_.client(story_.leader());
  story_.cut_off(story_.leader());
  ASSERT_EQ(worker.ask({"LPOP", "list"}, 5), "silence");
  EXPECT_EQ(reader.ask({"LLEN", "list"}, 20), "silence");
  story_.expect_recovery();
}

TEST_F(ScenarioCollectionsTest, ASortedSetWithALongMemberFindsItsMembersAfterRemovals) {
  const std::string long_member = "e4" + std::string(1000, 'x');
  ASSERT_EQ(ask({"ZADD", "z", "5", "e140", "-3", "e3", "2", "e80", "-1", "e0"}), "4");
  ASSERT_EQ(ask({"ZINCRBY", "z", "1", long_member}), "1");
  ASSERT_EQ(ask({"ZREM", "z", "e80", "e140", "e0"}), "3");
  EXPECT_EQ(ask({"ZMSCORE", "z", "e3", long_member}), "[-3 1]");
  EXPECT_EQ(ask({"ZREM", "z", "e3", long_member}), "2");
  EXPECT_EQ(ask({"EXISTS", "z"}), "0");
  story_.expect_recovery();
}

TEST_F(ScenarioCollectionsTest, EachEntryServesOneReaderOfAGroup) {
  ASSERT_EQ(ask({"XGROUP", "CREATE", "s", "g", "$", "MKSTREAM"}), "OK");
  ScenarioClient first = story_.client(story_.follower()), second = story_.client(story_.leader());
  for (ScenarioClient reader : {first, second}) {
    ASSERT_EQ(
        reader.ask({"XREADGROUP", "GROUP", "g", "c", "BLOCK", "9000", "STREAMS", "s", ">"}, 50),
        "silence");
  }
  for (const char* id : {"1-1", "1-2"}) ASSERT_EQ(ask({"XADD", "s", id, "f", "v"}), id);
  EXPECT_EQ(first.answer(), "[[s [[1-1 [f v]]]]]");
  EXPECT_EQ(second.answer(), "[[s [[1-2 [f v]]]]]");
  story_.expect_recovery();
}

// A hash that has shrunk stays a tree for a while, but is loaded into its entry.
TEST_F(ScenarioCollectionsTest, BothFormsOfAHashHaveOneDigest) {
  ASSERT_EQ(ask({"HSET", "hash", "a", long_, "b", long_, "c", "1"}), "3");
  ASSERT_EQ(ask({"HDEL", "hash", "b"}), "1");
  story_.run_ms(100);
  const Endpoint restarted = story_.follower();
  ASSERT_EQ(story_.client(restarted).ask({"SAVE"}), "OK");
  story_.crash(restarted);
  story_.start(restarted);
  ASSERT_TRUE(step_until(
      story_, [&] { return story_.node(restarted).loaded(); }, kSecondUs));
  ASSERT_TRUE(contents(restarted) == contents(story_.leader()));
  story_.expect_recovery();
}

// No digest covers the second tree of a large hash or sorted set.
TEST_F(ScenarioCollectionsTest, IndexesForgetOldScoresAndExpiries) {
  ASSERT_EQ(ask({"ZADD", "zset", "1", long_ + "a", "2", long_ + "b", "3", "c"}), "3");
  ASSERT_EQ(ask({"ZADD", "zset", "4", "c"}), "0");
  EXPECT_EQ(ask({"ZSCORE", "zset", "c"}), "4");
  ASSERT_EQ(ask({"HSETEX", "hash", "PX", "500", "FIELDS", "2", "a", long_, "b", long_}), "1");
  ASSERT_EQ(ask({"HSET", "hash", "a", "stays"}), "0");
  story_.run_ms(600);
  EXPECT_EQ(ask({"HGETALL", "hash"}), "[a stays]");
  story_.expect_recovery();
}

TEST_F(ScenarioCollectionsTest, AFollowerAsksTheLeaderAboutADueField) {
  ScenarioClient reader = story_.client(story_.follower());
  ASSERT_EQ(reader.ask({"CLIENT", "CONSISTENCY", "prefix"}), "OK");
  ASSERT_EQ(ask({"HSETEX", "hash", "PX", "150", "FIELDS", "1", "a", "1"}), "1");
  story_.cut_off(story_.follower());
  ASSERT_EQ(ask({"HPERSIST", "hash", "FIELDS", "1", "a"}), "[1]");
  story_.run_ms(70);
  ASSERT_EQ(reader.ask({"HGET", "hash", "a"}, 10), "silence");
  story_.reconnect();
  EXPECT_EQ(reader.answer(), "1");
  story_.expect_recovery();
}

TEST_F(ScenarioCollectionsTest, AnExpiredFieldStaysAwayWhenTimeGoesBack) {
  ASSERT_EQ(ask({"HSET", "hash", "a", "1", "b", "2"}), "2");
  ASSERT_EQ(ask({"HEXPIRE", "hash", "60", "FIELDS", "1", "a"}), "[1]");
  set_all_clocks(100 * kSecondUs);
  ASSERT_EQ(story_.client(story_.follower()).ask({"HGETALL", "hash"}), "[b 2]");
  story_.crash(story_.leader());
  set_all_clocks(0);
  ASSERT_NO_FATAL_FAILURE(story_.wait_for_leader());
  EXPECT_EQ(ask({"HGETALL", "hash"}), "[b 2]");
  story_.expect_recovery();
}

// The entry is added while the reader's node is cut off. `$` must not be looked up again after
// that.
TEST_F(ScenarioCollectionsTest, AReaderOfNewEntriesMissesNoneInAFailover) {
  ASSERT_EQ(ask({"XADD", "s", "1-1", "f", "old"}), "1-1");
  const Endpoint old = story_.leader();
  ScenarioClient reader = story_.client(old);
  ASSERT_EQ(reader.ask({"XREAD", "BLOCK", "0", "STREAMS", "s", "$"}, 100), "silence");
  story_.cut_off(old);
  ASSERT_TRUE(step_until(
      story_, [&] { return story_.leader() != old && story_.leader() != 0; }, 5 * kSecondUs));
  ASSERT_EQ(ask({"XADD", "s", "1-2", "f", "new"}), "1-2");
  story_.reconnect();
  EXPECT_EQ(reader.answer(), "[[s [[1-2 [f new]]]]]");
  story_.expect_recovery();
}

// The same for a reader at a follower, which is the last to hear of the next leader.
TEST(ScenarioCollectionsOfFiveTest, AReaderAtAFollowerMissesNoEntryInAFailover) {
  // A seed whose election is over before the reader's node gives up waiting for a leader.
  Scenario story(5, [](Parameters& parameters) { parameters.seed = 3; });
  ASSERT_NO_FATAL_FAILURE(story.elect());
  ASSERT_EQ(story.client(story.leader()).ask({"XADD", "s", "1-1", "f", "old"}), "1-1");
  ScenarioClient reader = story.client(story.follower());
  ASSERT_EQ(reader.ask({"XREAD", "BLOCK", "0", "STREAMS", "s", "$"}, 100), "silence");
  story.cut_off(story.follower());
  story.crash(story.leader());
  ASSERT_NO_FATAL_FAILURE(story.wait_for_leader());
  ASSERT_EQ(story.client(story.leader()).ask({"XADD", "s", "1-2", "f", "new"}), "1-2");
  story.reconnect();
  EXPECT_EQ(reader.answer(), "[[s [[1-2 [f new]]]]]");
  story.expect_recovery();
}

}  // namespace
}  // namespace kvorum::simulation
