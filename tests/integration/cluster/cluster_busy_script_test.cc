// Scripts that keep a real node busy for longer than an election takes.
#include <gmock/gmock.h>

#include <string>

#include "tests/integration/cluster_fixture.h"

namespace kvorum::integration {
namespace {

using testing::HasSubstr;

class ClusterBusyScriptTest : public ClusterFixture {
 protected:
  bool becomes_busy(int node) {
    return eventually([&] { return cluster_->ask(node, {"PING"}).starts_with("-BUSY"); });
  }
  // Each question comes on a new connection.
  void run_and_kill(int sent_to, int killed_at, const Arguments& command) {
    const auto client = cluster_->connect(sent_to);
    client->append(command);
    client->append({"EXISTS", "half"});
    client->send();
    ASSERT_TRUE(becomes_busy(killed_at));
    EXPECT_EQ(cluster_->ask(killed_at, {"SCRIPT", "KILL"}), "OK");
    EXPECT_THAT(client->read().value().text, HasSubstr("killed by user"));
    const Reply exists = client->read().value();
    EXPECT_EQ(exists.text, "");
    EXPECT_EQ(exists.integer, 0);
  }
};

TEST_F(ClusterBusyScriptTest, KilledScriptLeavesNothingAndCostsNoElection) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, {"--busy-reply-threshold", "1000"}));
  const int leader = cluster_->wait_for_leader(), follower = cluster_->a_follower();
  const uint64_t term = cluster_->info_number(leader, "quorum", "term");
  run_and_kill(follower, leader, {"EVAL", "redis.call('set', 'half', 1) while true do end", "0"});
  run_and_kill(follower, follower, {"EVAL_RO", "while true do end", "0"});
  EXPECT_EQ(cluster_->ask(follower, {"SET", "after", "1"}), "OK");
  expect_equal_keyspaces();
  for (int node = 1; node <= 3; ++node) {
    EXPECT_EQ(cluster_->info_number(node, "quorum", "term"), term) << cluster_->logs();
  }
}

TEST_F(ClusterBusyScriptTest, ScriptIsKilledAtTheFollowerThatItWasSentTo) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, steady_and({"--busy-reply-threshold", "50"})));
  const int follower = cluster_->a_follower();
  for (int i = 0; i < 3; ++i) {
    ASSERT_NO_FATAL_FAILURE(run_and_kill(
        follower, follower, {"EVAL", "redis.call('set', 'half', 1) while true do end", "0"}));
  }
  EXPECT_THAT(cluster_->ask(follower, {"SCRIPT", "KILL"}), HasSubstr("NOTBUSY"));
  EXPECT_EQ(cluster_->ask(follower, {"SET", "after", "1"}), "OK");
}

// The leader's records are far more than the sockets hold, and lie before the request.
TEST_F(ClusterBusyScriptTest, BusyFollowerKeepsWhatCameBeforeTheKill) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, steady_and({"--busy-reply-threshold", "50"})));
  const int leader = cluster_->wait_for_leader(), follower = cluster_->a_follower();
  const auto client = cluster_->connect(follower);
  client->append({"EVAL_RO", "while true do end", "0"});
  client->send();
  ASSERT_TRUE(becomes_busy(follower));
  for (int i = 0; i < 10; ++i) {
    ASSERT_EQ(cluster_->ask(leader, {"APPEND", "long", std::string(1'000'000, 'x')}),
              std::to_string((i + 1) * 1'000'000));
  }
  EXPECT_EQ(cluster_->ask(leader, {"SCRIPT", "KILL"}), "OK");
  EXPECT_THAT(client->read().value().text, HasSubstr("killed by user"));
  expect_equal_keyspaces();
  EXPECT_THAT(cluster_->logs(), testing::Not(HasSubstr("closed the connection of")));
}

TEST_F(ClusterBusyScriptTest, CommandsUnderWayAreExecutedOnceAndInOrderAfterTheKill) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, steady_and({"--busy-reply-threshold", "1000"})));
  const int follower = cluster_->a_follower();
  const auto client = cluster_->connect(follower);
  client->append({"EVAL", "while true do end", "0"});
  for (int i = 0; i < 20; ++i) client->append({"APPEND", "long", std::string(100'000, 'x')});
  client->send();
  ASSERT_TRUE(becomes_busy(follower));
  EXPECT_THAT(cluster_->ask(follower, {"SET", "k", "v"}), HasSubstr("BUSY"));
  EXPECT_EQ(cluster_->ask(follower, {"SCRIPT", "KILL"}), "OK");
  EXPECT_THAT(client->read().value().text, HasSubstr("killed by user"));
  for (int i = 1; i <= 20; ++i) EXPECT_EQ(client->read().value().integer, i * 100'000);
}

TEST_F(ClusterBusyScriptTest, ShutdownNosaveStopsABusyLeaderAndTheOthersGoOn) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, steady_and({"--busy-reply-threshold", "50"})));
  const int leader = cluster_->wait_for_leader(), follower = cluster_->a_follower();
  const auto client = cluster_->connect(follower);
  client->append({"EVAL", "while true do end", "0"});
  client->send();
  ASSERT_TRUE(becomes_busy(follower));
  EXPECT_EQ(cluster_->ask(leader, {"SHUTDOWN", "NOSAVE"}), "(closed)");
  EXPECT_THAT(client->read().value().text, HasSubstr("killed by user"));
  EXPECT_TRUE(ask_until(*client, {"SET", "after", "1"}, "OK"));
}

}  // namespace
}  // namespace kvorum::integration
