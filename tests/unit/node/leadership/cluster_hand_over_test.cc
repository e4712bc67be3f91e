// FAILOVER and its effect on clients, above all when the next leader has to catch up first.
#include "absl/strings/str_split.h"
#include "server/engine/persistence/shut_down.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

class ClusterHandOverTest : public ClusterFixture {
 protected:
  void start_three() {
    start(3);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    for (Member* member : alive()) {
      if (member != leader()) (slow_ == nullptr ? slow_ : quick_) = member;
    }
  }
  std::string fail_over(Member& to, const std::vector<std::string>& more = {}) {
    std::vector<std::string> words = {"FAILOVER", "TO", "127.0.0.1",
                                      std::to_string(7000 + to.id.value())};
    words.insert(words.end(), more.begin(), more.end());
    return ask(connect(*leader()), words);
  }

  Member* slow_ = nullptr;
  Member* quick_ = nullptr;
};

TEST_F(ClusterHandOverTest, ATargetThatDoesNotCatchUpDelaysWritesOnlyBriefly) {
  start_three();
  Member* const old = leader();
  slow_->disk_stuck = true;
  EXPECT_EQ(ask(connect(*old), {"SET", "a", "1"}), "+OK\r\n");
  ASSERT_EQ(fail_over(*slow_), "+OK\r\n");
  TestClient& at_leader = connect(*old);
  TestClient& at_follower = connect(*quick_);
  at_leader.send({"SET", "b", "1"});
  at_follower.send({"INCR", "c"});
  run_ms(50);
  EXPECT_EQ(at_leader.output() + at_follower.output(), "");
  run_ms(350);
  EXPECT_EQ(at_leader.take(), "+OK\r\n");
  EXPECT_EQ(at_follower.take(), ":1\r\n");
  EXPECT_EQ(leader(), old);
  EXPECT_FALSE(cluster_of(*old->node).succession().handing_over());
}

TEST_F(ClusterHandOverTest, ALongTimeoutLetsWritesThroughBetweenTheAttempts) {
  start_three();
  Member* const old = leader();
  slow_->disk_stuck = true;
  EXPECT_EQ(ask(connect(*old), {"SET", "a", "1"}), "+OK\r\n");
  ASSERT_EQ(fail_over(*slow_, {"TIMEOUT", "60000"}), "+OK\r\n");
  TestClient& client = connect(*quick_);
  for (int i = 1; i <= 10; ++i) {
    EXPECT_EQ(ask(client, {"INCR", "c"}, 400), base::concat(":", i, "\r\n"));
    run_ms(100);
  }
  EXPECT_TRUE(cluster_of(*old->node).succession().handing_over());
  EXPECT_THAT(ask(connect(*old), {"INFO", "replication"}),
              HasSubstr("master_failover_state:waiting-for-sync"));
  slow_->disk_stuck = false;
  EXPECT_TRUE(wait_for([&] { return leader() == slow_; }, 1000));
}

TEST_F(ClusterHandOverTest, ATargetThatIsFarBehindIsRefused) {
  start_three();
  Member* const old = leader();
  slow_->disk_stuck = true;
  TestClient& client = connect(*old);
  for (int i = 0; i < 10'100; ++i) client.send({"INCR", "c"});
  ASSERT_TRUE(wait_for([&] { return client.output().ends_with(":10100\r\n"); }));
  client.take();
  EXPECT_THAT(fail_over(*slow_), HasSubstr("-ERR FAILOVER target replica is too far behind"));
  EXPECT_FALSE(cluster_of(*old->node).succession().handing_over());
  EXPECT_EQ(ask(client, {"FAILOVER"}), "+OK\r\n");
  EXPECT_TRUE(wait_for([&] { return leader() == quick_; }, 1000));
}

// The answers of redis-server 7.0.15.
TEST_F(ClusterHandOverTest, ArgumentsComeInAnyOrderAsInRedis) {
  constexpr char kForce[] =
      "-ERR FAILOVER with force option requires both a timeout and target HOST and IP.\r\n";
  constexpr char kNoReplica[] = "-ERR FAILOVER target HOST and PORT is not a replica.\r\n";
  constexpr char kNoInteger[] = "-ERR value is not an integer or out of range\r\n";
  constexpr char kNoTimeout[] = "-ERR FAILOVER timeout must be greater than 0\r\n";
  constexpr char kSyntax[] = "-ERR syntax error\r\n";
  const std::pair<std::string, std::string_view> answers[] = {
      {"FORCE", kForce},
      {"TIMEOUT 10 FORCE", kForce},
      {"FORCE TIMEOUT 10", kForce},
      {"TO a 9 FORCE", kForce},
      {"FORCE TO a 9", kForce},
      {"FORCE TO a 9 TIMEOUT 10", kNoReplica},
      {"TIMEOUT 10 FORCE TO a 9", kNoReplica},
      {"TIMEOUT 10 TO a 9 FORCE", kNoReplica},
      {"TO a 99999", kNoReplica},
      {"TO a -1", kNoReplica},
      {"TO ABORT 1", kNoReplica},
      {"TO a x", kNoInteger},
      {"TIMEOUT x FORCE", kNoInteger},
      {"TIMEOUT 0 FORCE TO a 1", kNoTimeout},
      {"TIMEOUT -5", kNoTimeout},
      {"TO a", kSyntax},
      {"TIMEOUT", kSyntax},
      {"FORCE FORCE", kSyntax},
      {"TIMEOUT 5 TIMEOUT 5", kSyntax},
      {"TO a 1 TO b 2", kSyntax},
      {"FORCE ABORT", kSyntax},
      {"ABORT ABORT", kSyntax},
      {"FORCE nonsense", kSyntax},
  };
  start_three();
  TestClient& client = connect(*leader());
  for (const auto& [arguments, answer] : answers) {
    std::vector<std::string> words = absl::StrSplit("FAILOVER " + arguments, ' ');
    EXPECT_EQ(ask(client, words), answer) << arguments;
  }
}

TEST_F(ClusterHandOverTest, TheTargetIsNamedByItsHostAndPortHoweverTheyAreWritten) {
  start(3, {{"peers", "1=[fd00::A]:7001,2=[fd00::b]:7002,3=Db3.Example:7003"}});
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  const std::string hosts[] = {"fd00::a", "FD00::B", "db3.example"};
  for (const uint16_t id : {1, 2, 3, 1}) {
    if (leader()->id == NodeId{id}) continue;
    EXPECT_EQ(ask(connect(*leader()), {"FAILOVER", "TO", hosts[id - 1], std::to_string(7000 + id)}),
              "+OK\r\n");
    ASSERT_TRUE(wait_for([&] { return settled() && leader()->id == NodeId{id}; }, 1000));
  }
}

// Commands that waited at the old leader were certainly not executed: another leader does it.
TEST_F(ClusterHandOverTest, ALeaderThatStopsWithoutASuccessorLeavesNoUnknownOutcome) {
  start_three();
  Member* const old = leader();
  slow_->disk_stuck = quick_->disk_stuck = true;
  TestClient& writer = connect(*old);
  EXPECT_EQ(ask(writer, {"CLIENT", "QUORUM", "1"}), "+OK\r\n");
  EXPECT_EQ(ask(writer, {"SET", "a", "1"}), "+OK\r\n");  // which no other node gets on disk
  run_ms(10);
  old->node->shut_down().begin(/*snapshot=*/false, /*force=*/false);
  TestClient& client = connect(*quick_);
  client.send({"INCR", "c"});
  ASSERT_TRUE(wait_for([&] { return old->host.exit_code != -1; }, 3000));
  kill(*old);
  slow_->disk_stuck = quick_->disk_stuck = false;
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  EXPECT_EQ(client.take(), ":1\r\n");
}

// The WAIT goes on at the next leader.
TEST_F(ClusterHandOverTest, AWaitContinuesAtTheNextLeader) {
  start_three();
  Member* const old = leader();
  slow_->disk_stuck = true;
  std::vector<TestClient*> clients;
  for (Member* member : alive()) {
    for (const std::vector<std::string>& wait :
         {std::vector<std::string>{"WAIT", "2", "0"}, {"WAITAOF", "1", "2", "0"}}) {
      clients.push_back(&connect(*member));
      EXPECT_EQ(ask(*clients.back(), {"SET", "a", "1"}), "+OK\r\n");
      clients.back()->send(wait);
      clients.back()->send({"INCR", "n"});  // not before its answer
    }
  }
  run_ms(50);
  ASSERT_EQ(ask(connect(*old), {"FAILOVER"}), "+OK\r\n");
  ASSERT_TRUE(wait_for([&] { return leader() == quick_; }, 1000));
  run_ms(2000);
  for (TestClient* client : clients) EXPECT_EQ(client->output(), "");
  slow_->disk_stuck = false;
  run_ms(200);
  for (size_t i = 0; i < clients.size(); i += 2) {
    EXPECT_THAT(clients[i]->take(), StartsWith(":2\r\n:"));
    EXPECT_THAT(clients[i + 1]->take(), StartsWith("*2\r\n:1\r\n:2\r\n:"));
  }
}

TEST_F(ClusterHandOverTest, AWaitKeepsItsTimeoutOverAFailover) {
  start_three();
  Member* const old = leader();
  slow_->disk_stuck = true;
  std::vector<TestClient*> clients;
  for (Member* member : alive()) {
    clients.push_back(&connect(*member));
    EXPECT_EQ(ask(*clients.back(), {"SET", "a", "1"}), "+OK\r\n");
    clients.back()->send({"WAIT", "2", "1000"});
  }
  run_ms(600);
  ASSERT_EQ(ask(connect(*old), {"FAILOVER"}), "+OK\r\n");
  run_ms(350);
  for (TestClient* client : clients) EXPECT_EQ(client->output(), "");
  run_ms(100);
  for (TestClient* client : clients) EXPECT_EQ(client->take(), ":1\r\n");
}

// The write was answered under a write quorum below a majority, and lost with its leader.
TEST_F(ClusterHandOverTest, AWaitForALostWriteAnswersZero) {
  start_three();
  Member* const old = leader();
  TestClient& client = connect(*old);
  EXPECT_EQ(ask(client, {"CLIENT", "QUORUM", "1"}), "+OK\r\n");
  isolate(*old);
  EXPECT_EQ(ask(client, {"SET", "a", "lost"}), "+OK\r\n");
  client.send({"WAIT", "1", "0"});
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != old; }));
  EXPECT_EQ(ask(connect(*leader()), {"SET", "a", "kept"}), "+OK\r\n");
  EXPECT_EQ(client.output(), "");
  heal();
  ASSERT_TRUE(wait_for([&] { return !client.output().empty(); }));
  EXPECT_EQ(client.take(), ":0\r\n");
}

}  // namespace
}  // namespace kvorum::server
