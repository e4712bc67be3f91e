// What clients of Redis Cluster are told. Real ones run in redis-tests/cluster/.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class RedisClusterAlone : public NodeFixture {
 protected:
  RedisClusterAlone() { set_option("cluster-enabled", "yes"); }
};

TEST_F(RedisClusterAlone, SlotsOfKeysAreThoseOfRedis) {
  const auto slot = [&](const char* key) { return run({"CLUSTER", "KEYSLOT", key}); };
  EXPECT_EQ(slot("123456789"), ":12739\r\n");  // the check value of the CRC
  EXPECT_EQ(slot(""), ":0\r\n");
  EXPECT_EQ(slot("}a{123456789}{b}"), ":12739\r\n");
  EXPECT_EQ(slot("{{a}}"), slot("{a"));
  EXPECT_NE(slot("{}{a}"), slot("a"));
  EXPECT_NE(slot("{}{a}"), slot(""));
}

TEST_F(RedisClusterAlone, NamesTheAddressAtWhichItWasAskedAndKeepsItsName) {
  const std::string name = run({"CLUSTER", "MYID"});
  EXPECT_THAT(name, StartsWith("$40\r\n"));
  restart();
  Session& session = connect();
  session.connection.local_address = "[::1]:6379";
  EXPECT_EQ(run(session, {"CLUSTER", "SLOTS"}),
            "*1\r\n*3\r\n:0\r\n:16383\r\n*4\r\n$3\r\n::1\r\n:6379\r\n" + name + "*0\r\n");
}

class RedisClusterOfThree : public ClusterFixture {
 protected:
  void SetUp() override {
    start(3, {{"cluster-enabled", "yes"}});
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
  static int port_of(const Member& member) { return 7000 + member.id.value(); }
  static auto has_master(const Member& master, int nodes) {
    return StartsWith(base::concat(
        "*1\r\n*", 2 + nodes, "\r\n:0\r\n:16383\r\n*4\r\n$9\r\n127.0.0.1\r\n:", port_of(master)));
  }
};

TEST_F(RedisClusterOfThree, TheLeaderIsTheMasterAndADeadNodeHasFailed) {
  Member& first = *leader();
  TestClient& client = connect(follower());
  EXPECT_THAT(ask(client, {"CLUSTER", "SLOTS"}), has_master(first, 3));
  EXPECT_EQ(ask(client, {"CLUSTER", "SLOTS"}), ask(connect(first), {"CLUSTER", "SLOTS"}));
  kill(first);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_THAT(ask(client, {"CLUSTER", "SLOTS"}), has_master(*leader(), 2));
  EXPECT_THAT(ask(client, {"CLUSTER", "NODES"}),
              HasSubstr(base::concat(port_of(first), " slave,fail ")));
  EXPECT_THAT(ask(client, {"CLUSTER", "SHARDS"}), HasSubstr("health\r\n$4\r\nfail"));
  EXPECT_THAT(ask(client, {"CLUSTER", "INFO"}), HasSubstr("cluster_state:ok"));
}

TEST_F(RedisClusterOfThree, ANodeThatIsCutOffNamesAnother) {
  Member& alone = follower();
  isolate(alone);
  run_ms(3000);
  EXPECT_THAT(
      ask(connect(alone), {"CLUSTER", "SLOTS"}),
      testing::AllOf(HasSubstr(":16383"), Not(HasSubstr(base::concat(port_of(alone), "\r")))));
  EXPECT_THAT(ask(connect(alone), {"GET", "bar"}), HasSubstr("-MOVED 5061 "));
  EXPECT_THAT(ask(connect(alone), {"CLUSTER", "INFO"}), HasSubstr("cluster_state:fail"));
}

TEST_F(RedisClusterOfThree, AFollowerThatRedirectsSaysMoved) {
  TestClient& client = connect(follower());
  EXPECT_EQ(ask(client, {"SET", "123456789", "1"}), kOk);
  set(follower(), "follower-writes", "redirect");
  const std::string moved = base::concat("-MOVED 12739 127.0.0.1:", port_of(*leader()), "\r\n");
  EXPECT_EQ(ask(client, {"SET", "123456789", "2"}), moved);
  EXPECT_EQ(ask(client, {"ONCE", "id", "SET", "123456789", "2"}), moved);
  EXPECT_EQ(ask(client, {"LMPOP", "1", "123456789", "LEFT"}), moved);
  EXPECT_EQ(ask(client, {"XREADGROUP", "GROUP", "g", "c", "STREAMS", "123456789", ">"}), moved);
  EXPECT_EQ(ask(client, {"GET", "123456789"}), "$1\r\n1\r\n");
}

TEST_F(RedisClusterOfThree, AMemberCannotLeaveThePortThatOthersName) {
  EXPECT_THAT(ask(connect(follower()), {"CONFIG", "SET", "port", "1"}), HasSubstr("its cluster"));
}

}  // namespace
}  // namespace kvorum::server
