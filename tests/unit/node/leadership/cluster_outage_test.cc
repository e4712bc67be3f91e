// What clients are told when there is no leader: nothing during a failover, an error at once during
// an outage, and "not executed" only when that is certain.
#include <string>
#include <vector>

#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::AnyOf;
using testing::HasSubstr;
using testing::StartsWith;

constexpr char kNoLeader[] = "-CLUSTERDOWN The cluster has no leader\r\n";

class OutageTest : public ClusterFixture {
 protected:
  void start_three() {
    start(3);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    EXPECT_EQ(ask(connect(*leader()), {"SET", "k", "v"}), "+OK\r\n");
    run_ms(100);
  }
  void kill_all_but(const Member& last) {
    for (Member* member : alive()) {
      if (member != &last) kill(*member);
    }
  }
  TestClient& connect_with(Member& member, const std::string& level) {
    TestClient& client = connect(member);
    EXPECT_EQ(ask(client, {"CLIENT", "CONSISTENCY", level}), "+OK\r\n");
    return client;
  }
};

TEST_F(OutageTest, WithoutAMajorityEveryCommandIsRefusedAtOnceAfterASecond) {
  start_three();
  Member& last = follower();
  TestClient& first = connect(last);
  kill_all_but(last);
  first.send({"SET", "a", "1"});
  run_ms(700);
  EXPECT_EQ(first.output(), "") << "it could be a failover";
  run_ms(300);
  EXPECT_EQ(first.take(), kNoLeader);
  for (const std::vector<std::string>& command :
       std::vector<std::vector<std::string>>{{"SET", "a", "1"},
                                             {"GET", "k"},
                                             {"MGET", "k", "none"},
                                             {"DBSIZE"},
                                             {"SCAN", "0"},
                                             {"WATCH", "k"},
                                             {"WAIT", "1", "0"}}) {
    EXPECT_EQ(ask(first, command, 10), kNoLeader) << command[0];
  }
  ask(first, {"MULTI"});
  ask(first, {"GET", "k"});
  EXPECT_THAT(ask(first, {"EXEC"}, 10), StartsWith("-EXECABORT"));
}

TEST_F(OutageTest, CommandsThatNeedNoLeaderAreAnswered) {
  start_three();
  Member& last = follower();
  TestClient& session = connect_with(last, "session");
  TestClient& prefix = connect_with(last, "prefix");
  kill_all_but(last);
  run_ms(1000);
  EXPECT_EQ(ask(session, {"GET", "k"}, 10), "$1\r\nv\r\n");
  EXPECT_EQ(ask(prefix, {"GET", "k"}, 10), "$1\r\nv\r\n");
  EXPECT_EQ(ask(session, {"PING"}, 10), "+PONG\r\n");
}

TEST_F(OutageTest, TheFirstCommandsAfterAnOutageAreExecuted) {
  start_three();
  Member& last = follower();
  TestClient& client = connect(last);
  kill_all_but(last);
  run_ms(10'000);
  EXPECT_EQ(ask(client, {"INCR", "n"}, 10), kNoLeader);
  for (Member* member : everyone()) {
    if (member->node == nullptr) open(*member);
  }
  ASSERT_TRUE(wait_for([&] { return cluster_of(*last.node).leader() != NodeId{0}; }));
  EXPECT_EQ(ask(client, {"INCR", "n"}), ":1\r\n");
  EXPECT_EQ(ask(client, {"GET", "n"}), "$1\r\n1\r\n");
}

// The clients of a cut-off leader are told too; but the others may commit what is in its log.
TEST_F(OutageTest, ACutOffLeaderAnswersItsClientsWithinASecond) {
  start_three();
  Member& cut_off = *leader();
  TestClient& writer = connect(cut_off);
  TestClient& late_writer = connect(cut_off);
  TestClient& reader = connect(cut_off);
  isolate(cut_off);
  writer.send({"INCR", "n"});
  run_ms(400);
  ASSERT_FALSE(cluster_of(*cut_off.node).leads());
  late_writer.send({"INCR", "n"});
  reader.send({"GET", "n"});
  run_ms(600);
  EXPECT_EQ(late_writer.take(), kNoLeader);
  EXPECT_EQ(reader.take(), kNoLeader);
  EXPECT_THAT(writer.take(), HasSubstr("outcome unknown"));
}

TEST_F(OutageTest, AFollowerThatCannotReachItsLeaderIsCutOffToo) {
  start_three();
  Member& leads = *leader();
  Member& asked = follower();
  TestClient& client = connect(asked);
  separated.push_back({asked.id, leads.id});
  cut(asked.id, leads.id);
  run_ms(1000);
  ASSERT_EQ(cluster_of(*asked.node).leader(), leads.id);
  EXPECT_EQ(ask(client, {"SET", "a", "1"}, 10),
            "-CLUSTERDOWN The leader cannot be reached from this node\r\n");
  EXPECT_THAT(ask(client, {"GET", "k"}, 10), StartsWith("-CLUSTERDOWN"));
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(10);
  EXPECT_EQ(ask(client, {"GET", "k"}), "$1\r\nv\r\n");
}

// The follower's connection to the leader is up, but nobody reads what it sends.
TEST_F(OutageTest, AFollowerNoticesThatItsLeaderDoesNotHearIt) {
  start_three();
  Member& leads = *leader();
  Member& asked = follower();
  TestClient& writer = connect(asked);
  TestClient& reader = connect(asked);
  held.push_back({asked.id, leads.id});
  writer.send({"SET", "a", "1"});
  reader.send({"GET", "k"});
  run_ms(1000);
  EXPECT_EQ(writer.take(), "") << "a new connection could still tell what was executed";
  run_ms(1000);
  EXPECT_THAT(writer.take(), HasSubstr("outcome of the command is unknown"));
  ASSERT_EQ(cluster_of(*asked.node).leader(), leads.id);
  EXPECT_THAT(reader.take(), StartsWith("-CLUSTERDOWN"));
  EXPECT_EQ(ask(writer, {"SET", "a", "1"}, 10),
            "-CLUSTERDOWN The leader cannot be reached from this node\r\n");
  heal();
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  EXPECT_EQ(ask(writer, {"SET", "a", "1"}), "+OK\r\n");
}

TEST_F(OutageTest, ANodeThatHasJustStartedLetsCommandsWait) {
  start_three();
  Member& restarted = follower();
  Member* others[] = {leader(), nullptr};
  for (Member* member : alive()) {
    if (member != &restarted && member != others[0]) others[1] = member;
  }
  for (Member* member : alive()) kill(*member);
  run_ms(10);
  open(restarted);
  ASSERT_TRUE(wait_for([&] { return restarted.node->loaded(); }));
  TestClient& client = connect(restarted);
  client.send({"INCR", "n"});
  run_ms(3000);
  EXPECT_EQ(client.output(), "");
  for (Member* other : others) open(*other);
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  // The first leader after a start of all nodes may be deposed soon.
  EXPECT_THAT(client.take(), AnyOf(":1\r\n", StartsWith("-TRYAGAIN The leader changed")));
}

}  // namespace
}  // namespace kvorum::server
