// Scripts that keep a real node busy for longer than an election takes.
#include <gmock/gmock.h>

#include <string>

#include "tests/integration/cluster_fixture.h"

namespace kvorum::integration {
namespace {

using testing::HasSubstr;

class ClusterBusyScriptTest : public ClusterFixture {
 protected:
  // Each question comes on a new connection.
  void run_and_kill(int sent_to, int runs_at, const Arguments& command) {
    const auto client = cluster_->connect(sent_to);
    client->append(command);
    client->append({"EXISTS", "half"});
    client->send();
    ASSERT_TRUE(eventually(
        [&] { return cluster_->ask(runs_at, {"PING"}).find("BUSY") != std::string::npos; }));
    EXPECT_EQ(cluster_->ask(runs_at, {"SCRIPT", "KILL"}), "OK");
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

}  // namespace
}  // namespace kvorum::integration
