// ONCE and CLIENT ROLLBACK through followers and over failovers.
#include <string>
#include <vector>

#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class ClusterRequestIdTest : public ClusterFixture {
 protected:
  void form() {
    start(3);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
  }
  std::string fail_half_way(TestClient& client) {
    ask(client, {"MULTI"});
    ask(client, {"INCR", "n"});
    ask(client, {"LPOP", "n"});
    return ask(client, {"EXEC"});
  }
  const std::vector<std::string> request_ = {"ONCE", "a", "INCR", "n"};
};

TEST_F(ClusterRequestIdTest, EveryNodeGivesTheAnswerThatWasLostWithTheLeader) {
  form();
  Member& old = *leader();
  TestClient& client = connect(follower());
  held.push_back({old.id, follower().id});
  client.send(request_);
  run_ms(20);
  kill(old);
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  EXPECT_EQ(client.take(), ":1\r\n");
  for (Member* member : alive()) EXPECT_EQ(ask(connect(*member), request_), ":1\r\n");
}

TEST_F(ClusterRequestIdTest, ARetryWaitsForItsOwnWriteQuorum) {
  form();
  follower().disk_stuck = true;
  EXPECT_EQ(ask(connect(*leader()), request_), ":1\r\n");
  TestClient& careful = connect(*leader());
  ask(careful, {"CLIENT", "QUORUM", "ALL"});
  careful.send(request_);
  run_ms(100);
  EXPECT_EQ(careful.take(), "");
  follower().disk_stuck = false;
  run_ms(20);
  EXPECT_EQ(careful.take(), ":1\r\n");
}

TEST_F(ClusterRequestIdTest, WaitersKeepTheirIdAndTheirTimeAtTheNextLeader) {
  form();
  const std::vector<std::string> pop = {"ONCE", "7", "BLMPOP", "9", "1", "jobs", "LEFT"};
  TestClient &served = connect(*leader()), &idle = connect(follower());
  served.send(pop);
  idle.send({"ONCE", "8", "BLMPOP", "1", "1", "nothing", "LEFT"});
  run_ms(600);
  Member* old = leader();
  EXPECT_EQ(ask(connect(*old), {"FAILOVER"}), kOk);
  run_ms(500);
  ASSERT_NE(leader(), old);
  EXPECT_EQ(idle.take(), "*-1\r\n");
  ask(idle, {"RPUSH", "jobs", "x", "y"});
  run_ms(20);
  const std::string reply = served.take();
  EXPECT_THAT(reply, HasSubstr("x"));
  EXPECT_EQ(ask(idle, pop), reply);
}

TEST_F(ClusterRequestIdTest, RollbackGoesWithEachForwardedCommand) {
  form();
  TestClient& client = connect(follower());
  ask(client, {"CLIENT", "ROLLBACK", "ON"});
  EXPECT_THAT(fail_half_way(client), StartsWith("-EXECABORT Transaction rolled back"));
  ask(client, {"CLIENT", "ROLLBACK", "OFF"});
  EXPECT_THAT(fail_half_way(client), StartsWith("*2\r\n:1\r\n-WRONGTYPE"));
}

}  // namespace
}  // namespace kvorum::server
