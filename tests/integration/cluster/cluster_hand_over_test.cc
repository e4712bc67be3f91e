// Leadership that is handed over on purpose: FAILOVER, and clean stops of one node after the other.
// Clients on every node must not notice more than a pause.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/text.h"
#include "storage/disk/cluster_version.h"
#include "tests/integration/cluster_load_fixture.h"

namespace kvorum::integration {
namespace {

constexpr int kHandOverWriters = 6;  // two for each node
constexpr int kHandOverRounds = 9;
// The time that docs/operate/operations.md promises.
constexpr int64_t kHandOverMs = 100;
// For the longest of all pauses, on a machine that does other things too. It is still too short for
// a client to have waited for an election timeout.
constexpr int64_t kLongestHandOverMs = kSteadyElectionMs / 2;

class HandOverTest : public ClusterLoadFixture {
 protected:
  void SetUp() override { ASSERT_NO_FATAL_FAILURE(start_cluster(3, kSteady)); }

  std::string fail_over(int leader, int to, const Arguments& more = {}) {
    Arguments arguments = {"FAILOVER", "TO", "127.0.0.1", std::to_string(cluster_->port(to))};
    arguments.insert(arguments.end(), more.begin(), more.end());
    return cluster_->ask(leader, arguments);
  }
};

TEST_F(HandOverTest, NoClientOnAnyNodeSeesAnErrorWhenLeadershipIsHandedOverUnderLoad) {
  ASSERT_NO_FATAL_FAILURE(start_load(kHandOverWriters));
  std::vector<int64_t> gaps_ms;
  for (int round = 0; round < kHandOverRounds; ++round) {
    SCOPED_TRACE(round);
    const int old_leader = cluster_->wait_for_leader();
    const int next = old_leader % 3 + 1;
    // A node can take over only when the new leader has heard of it.
    ASSERT_TRUE(eventually([&] {
      return cluster_->info_number(old_leader, "replication", "connected_slaves") == 2;
    })) << cluster_->logs();
    load_->take_longest_gap_ms();
    ASSERT_EQ(fail_over(old_leader, next), "OK") << cluster_->logs();
    ASSERT_TRUE(eventually([&] { return cluster_->leader() == next; })) << cluster_->logs();
    ASSERT_NO_FATAL_FAILURE(expect_progress());
    gaps_ms.push_back(load_->take_longest_gap_ms());
    EXPECT_EQ(cluster_->info(next, "replication", "master_failover_state"), "no-failover");
  }
  EXPECT_EQ(load_->errors(), "");
  EXPECT_EQ(load_->broken(), 0u);
  ASSERT_NO_FATAL_FAILURE(expect_nothing_lost());
  std::sort(gaps_ms.begin(), gaps_ms.end());
  EXPECT_LT(gaps_ms[gaps_ms.size() / 2], kHandOverMs);
  EXPECT_LT(gaps_ms.back(), kLongestHandOverMs);
  RecordProperty("median_hand_over_ms", std::to_string(gaps_ms[gaps_ms.size() / 2]));
  RecordProperty("longest_hand_over_ms", std::to_string(gaps_ms.back()));
}

TEST_F(HandOverTest, AWaitIsAnsweredByTheNextLeader) {
  const int old_leader = cluster_->wait_for_leader();
  const int next = cluster_->a_follower(), hung = 6 - old_leader - next;
  std::vector<std::unique_ptr<Client>> clients;
  cluster_->node(hung).send_signal(SIGSTOP);
  for (const int node : {old_leader, next, old_leader, next}) {
    clients.push_back(cluster_->connect(node));
    ASSERT_EQ(clients.back()->ask({"SET", "key", "value"}), "OK");
    clients.back()->append({"WAIT", "2", "0"});
    clients.back()->append({"PING"});
    clients.back()->send();
  }
  ASSERT_EQ(fail_over(old_leader, next), "OK");
  // The paused node is not asked.
  ASSERT_TRUE(eventually([&] { return cluster_->info(next, "replication", "role") == "master"; }))
      << cluster_->logs();
  cluster_->node(hung).send_signal(SIGCONT);
  for (const auto& client : clients) {
    const std::optional<Reply> reply = client->read();
    ASSERT_TRUE(reply.has_value());
    EXPECT_EQ(reply->integer, 2) << reply->text;
    EXPECT_EQ(client->read()->text, "PONG");
  }
}

// A client whose connection was closed knows that its last command was not executed: it repeats it
// at another node.
TEST_F(HandOverTest, NoClientSeesAnErrorWhenNodesAreRestartedOneAfterTheOther) {
  ASSERT_NO_FATAL_FAILURE(start_load(kHandOverWriters));
  for (int round = 0; round < 2; ++round) {
    for (int node = 1; node <= 3; ++node) {
      SCOPED_TRACE(node);
      EXPECT_EQ(cluster_->node(node).stop(SIGTERM), (Exit{0, 0})) << cluster_->logs();
      ASSERT_NO_FATAL_FAILURE(expect_progress());
      ASSERT_TRUE(cluster_->start(node)) << cluster_->logs();
      ASSERT_NO_FATAL_FAILURE(expect_progress());
    }
  }
  EXPECT_EQ(load_->errors(), "");
  load_->stop();
  EXPECT_EQ(load_->executed_unanswered(*cluster_->connect(1)), 0);
  ASSERT_NO_FATAL_FAILURE(expect_nothing_lost());
}

// Another build on every node, and back: they speak a version that both know, whichever leads.
TEST_F(HandOverTest, NoClientSeesAnErrorWhenNodesAreReplacedByAnotherBuildAndBack) {
  const uint32_t ours = storage::newest_version(), theirs = ours + 1;
  const std::string newer = base::concat(theirs, " here, ", ours, " there");
  const std::string older = base::concat(ours, " here, ", theirs, " there");
  const auto spoken = [&](int node, const std::string& versions) {
    return cluster_->node(node).log().find(base::concat("connected, speaking version ", ours, " (",
                                                        versions)) != std::string::npos;
  };
  ASSERT_NO_FATAL_FAILURE(start_load(kHandOverWriters));
  for (const char* const program : {KVORUM_SERVER_LATER, KVORUM_SERVER}) {
    for (int node = 1; node <= 3; ++node) {
      SCOPED_TRACE(std::string(program) + " as node " + std::to_string(node));
      EXPECT_EQ(cluster_->node(node).stop(SIGTERM), (Exit{0, 0})) << cluster_->logs();
      ASSERT_NO_FATAL_FAILURE(expect_progress());
      cluster_->node(node).replace_program(program);
      ASSERT_TRUE(cluster_->start(node)) << cluster_->logs();
      ASSERT_NO_FATAL_FAILURE(expect_progress());
      if (node == 3) continue;  // from here on all are of one build
      const bool later = program == std::string(KVORUM_SERVER_LATER);
      EXPECT_TRUE(eventually([&] {
        return spoken(node, later ? newer : older) && spoken(3, later ? older : newer);
      })) << cluster_->logs();
      // Both builds lead, and feed the other one.
      ASSERT_NO_FATAL_FAILURE(make_leader(node));
      ASSERT_NO_FATAL_FAILURE(expect_progress());
      ASSERT_NO_FATAL_FAILURE(make_leader(3));
      ASSERT_NO_FATAL_FAILURE(expect_progress());
    }
  }
  EXPECT_EQ(load_->errors(), "");
  load_->stop();
  EXPECT_EQ(load_->executed_unanswered(*cluster_->connect(1)), 0);
  ASSERT_NO_FATAL_FAILURE(expect_nothing_lost());
}

TEST_F(HandOverTest, AnImpossibleFailoverIsRefusedWithTheErrorsOfRedis) {
  const int leader = cluster_->wait_for_leader();
  const int follower = cluster_->a_follower();
  EXPECT_EQ(cluster_->ask(follower, {"FAILOVER"}),
            "-ERR FAILOVER is not valid when server is a replica.");
  EXPECT_EQ(cluster_->ask(leader, {"FAILOVER", "ABORT"}), "-ERR No failover in progress.");
  EXPECT_EQ(cluster_->ask(leader, {"FAILOVER", "TO", "127.0.0.1", "1"}),
            "-ERR FAILOVER target HOST and PORT is not a replica.");
  EXPECT_EQ(fail_over(leader, leader), "-ERR FAILOVER target HOST and PORT is not a replica.");
  EXPECT_EQ(fail_over(leader, follower, {"FORCE"}),
            "-ERR FAILOVER with force option requires both a timeout and target HOST and IP.");
  EXPECT_EQ(cluster_->ask(leader, {"FAILOVER", "TIMEOUT", "0"}),
            "-ERR FAILOVER timeout must be greater than 0");
  cluster_->kill(follower);
  ASSERT_TRUE(eventually([&] {
    const std::string answer = fail_over(leader, follower);
    return answer == "-ERR FAILOVER target replica is not online.";
  })) << cluster_->logs();
  EXPECT_EQ(cluster_->leader(), leader);
}

// A paused follower cannot catch up: writes wait for it until the hand-over times out or is
// aborted.
TEST_F(HandOverTest, AFailoverToAHungNodeIsAbortedOrTimesOutAndTheLeaderGoesOn) {
  const int leader = cluster_->wait_for_leader();
  const int hung = cluster_->a_follower();
  EXPECT_EQ(cluster_->ask(leader, {"SET", "key", "before"}), "OK");
  cluster_->node(hung).send_signal(SIGSTOP);
  EXPECT_EQ(cluster_->ask(leader, {"SET", "key", "without it"}), "OK");
  ASSERT_EQ(fail_over(leader, hung), "OK");
  EXPECT_EQ(cluster_->info(leader, "replication", "master_failover_state"), "waiting-for-sync");
  EXPECT_EQ(fail_over(leader, hung), "-ERR FAILOVER already in progress.");
  EXPECT_EQ(cluster_->ask(leader, {"FAILOVER", "ABORT"}), "OK");
  EXPECT_EQ(cluster_->info(leader, "replication", "master_failover_state"), "no-failover");
  EXPECT_EQ(cluster_->ask(leader, {"SET", "key", "after"}), "OK");
  ASSERT_EQ(fail_over(leader, hung, {"TIMEOUT", "100"}), "OK");
  EXPECT_EQ(cluster_->ask(leader, {"SET", "key", "later"}), "OK");
  EXPECT_EQ(cluster_->ask(leader, {"GET", "key"}), "later");
  cluster_->node(hung).send_signal(SIGCONT);
  ASSERT_TRUE(cluster_->wait_in_order(hung)) << cluster_->logs();
  EXPECT_EQ(cluster_->leader(), leader);
  expect_equal_keyspaces();
}

}  // namespace
}  // namespace kvorum::integration
