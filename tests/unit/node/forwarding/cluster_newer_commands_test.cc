// Commands on data that are newer than Redis 7.0, where recorded replies cannot tell: through a
// follower, and after a failover.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class NewerCommandsTest : public ThreeNodes {
 protected:
  void restart_all() {
    for (Member* member : everyone()) kill(*member);
    for (Member* member : everyone()) open(*member);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
  void add_minus_zero(Member& at) {
    ASSERT_EQ(say(at, {"ZADD", "z", "1", std::string(65, 'x'), "-0", "a"}), ":2\r\n");
  }
};

TEST_F(NewerCommandsTest, PipelineThroughFollowerSurvivesRestartOfAll) {
  start_three();
  TestClient& client =
      send(*asked, {{"MSETEX", "3", "a", "x", "b", "x", "c", "x", "EXAT", "9999999999"},
                    {"DIGEST", "c"},
                    {"SET", "a", "y", "IFDEQ", "eaf06c6480b2cd11", "KEEPTTL"},
                    {"DELEX", "b", "IFEQ", "x"},
                    {"MULTI"},
                    {"DELIFEQ", "c", "x"},
                    {"INCREX", "n", "BYINT", "9", "UBOUND", "5", "SATURATE", "EXAT", "8888888888"},
                    {"EXEC"},
                    {"EVAL", "return redis.call('increx', 'n', 'byint', -1)", "0"},
                    {"BITOP", "DIFF", "d", "a", "n"}});
  EXPECT_EQ(all_replies(client),
            ":1\r\n$16\r\neaf06c6480b2cd11\r\n+OK\r\n:1\r\n+OK\r\n+QUEUED\r\n+QUEUED\r\n"
            "*2\r\n:1\r\n*2\r\n:5\r\n:5\r\n*2\r\n:4\r\n:-1\r\n:1\r\n");
  const std::string sizes = say(*leads, {"INFO", "keysizes"});
  EXPECT_THAT(sizes, testing::HasSubstr("\r\ndb0_distrib_strings_sizes:1=3\r\n"));
  restart_all();
  for (Member* member : everyone()) {
    EXPECT_EQ(say(*member, {"MGET", "a", "b", "c", "n", "d"}),
              "*5\r\n$1\r\ny\r\n$-1\r\n$-1\r\n$1\r\n4\r\n$1\r\nI\r\n");
    EXPECT_EQ(say(*member, {"EXPIRETIME", "a"}), ":9999999999\r\n");
    EXPECT_EQ(say(*member, {"EXPIRETIME", "n"}), ":8888888888\r\n");
    EXPECT_EQ(say(*member, {"INFO", "keysizes"}), sizes);
  }
}

TEST_F(NewerCommandsTest, OneOfTwoCompareAndSetsAtDifferentNodesWins) {
  start_three();
  say(*leads, {"SET", "lock", "free"});
  TestClient& one = send(*asked, {{"SET", "lock", "one", "IFEQ", "free"}});
  TestClient& other = send(*third, {{"SET", "lock", "other", "IFEQ", "free"}});
  const std::string first = all_replies(one);
  EXPECT_THAT(first + all_replies(other), testing::AnyOf("+OK\r\n$-1\r\n", "$-1\r\n+OK\r\n"));
  const std::string winner = first == "+OK\r\n" ? "one" : "other";
  kill(*leads);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr; }));
  EXPECT_EQ(say(*asked, {"DELIFEQ", "lock", "free"}), ":0\r\n");
  EXPECT_EQ(say(*third, {"DELIFEQ", "lock", winner}), ":1\r\n");
}

TEST_F(NewerCommandsTest, MinusZeroIsReplicatedSavedAndDumped) {
  start_three();
  add_minus_zero(*asked);
  say(*asked, {"EVAL", "return redis.call('restore', 'copy', 0, redis.call('dump', 'z'))", "0"});
  say(*third, {"SAVE"});
  restart_all();
  for (Member* member : everyone()) {
    EXPECT_EQ(say(*member, {"ZSCORE", "z", "a"}), "$2\r\n-0\r\n");
    EXPECT_EQ(say(*member, {"ZSCORE", "copy", "a"}), "$2\r\n-0\r\n");
  }
}

}  // namespace
}  // namespace kvorum::server
