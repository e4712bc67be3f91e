// What operators do to a cluster over its life, one thing after the other, while clients write at
// all of its nodes.
#include <signal.h>

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "base/text.h"
#include "tests/integration/cluster_members_fixture.h"

namespace kvorum::integration {
namespace {

constexpr int kLifeWriters = 9;
constexpr int kCustomers = 1000;

std::string customer(int i) { return base::concat("customer:", i); }

class ClusterLifeTest : public ClusterMembersFixture {
 protected:
  // Each node comes back as another build, which speaks a newer protocol too.
  void upgrade_one_after_the_other() {
    for (const int node : running()) {
      SCOPED_TRACE(node);
      EXPECT_EQ(cluster_->node(node).stop(SIGTERM), (Exit{0, 0})) << cluster_->logs();
      cluster_->node(node).replace_program(KVORUM_SERVER_LATER);
      ASSERT_TRUE(cluster_->start(node)) << cluster_->logs();
      ASSERT_NO_FATAL_FAILURE(expect_progress());
    }
    load_->move_to(running_ports());
  }

  void hand_over_to_each() {
    for (const int node : running()) {
      ASSERT_NO_FATAL_FAILURE(make_leader(node));
      ASSERT_NO_FATAL_FAILURE(expect_progress());
    }
  }

  // The node is killed with its disk, and starts on an empty one.
  void lose_a_disk() {
    const int node = cluster_->a_follower();
    cluster_->kill(node);
    cluster_->node(node).wipe();
    ASSERT_NO_FATAL_FAILURE(expect_progress());
    ASSERT_TRUE(cluster_->start(node)) << cluster_->logs();
    ASSERT_TRUE(wait_for_voters(node, 3)) << cluster_->logs();
    load_->move_to(running_ports());
    ASSERT_NO_FATAL_FAILURE(expect_progress());
  }

  void write_customers(int through) {
    const std::unique_ptr<Client> client = cluster_->connect(through);
    for (int i = 0; i < kCustomers; ++i) client->append({"SET", customer(i), std::to_string(i)});
    for (int i = 0; i < kCustomers; ++i) ASSERT_EQ(client->read()->text, "OK");
  }
  void delete_half_of_the_customers(int through) {
    const std::unique_ptr<Client> client = cluster_->connect(through);
    for (int i = 0; i < kCustomers; i += 2) client->append({"DEL", customer(i)});
    for (int i = 0; i < kCustomers; i += 2) ASSERT_EQ(client->read()->integer, 1);
  }
  void expect_all_customers(Client& client) {
    for (int i = 0; i < kCustomers; ++i) client.append({"GET", customer(i)});
    for (int i = 0; i < kCustomers; ++i) EXPECT_EQ(client.read()->text, std::to_string(i));
  }

  // As docs/operate/backup.md says: the leader's directory is restored on another node, and the
  // others start with empty directories.
  void restore_the_cluster(const std::vector<int>& nodes, uint64_t until) {
    const int source = cluster_->leader();
    const int founder = nodes.front() == source ? nodes.back() : nodes.front();
    for (const int node : nodes) EXPECT_EQ(cluster_->node(node).stop(SIGTERM), (Exit{0, 0}));
    const std::string kept = cluster_->node(source).root() + "/kept";
    std::filesystem::rename(cluster_->node(source).data_directory(), kept);
    std::string peers;
    for (const int node : nodes) {
      peers += base::concat(peers.empty() ? "" : ",", node, "=", cluster_->address(node));
    }
    for (const int node : nodes) {
      cluster_->node(node).wipe();
      cluster_->configure(node, peers);
    }
    const Outcome outcome =
        run_program({KVORUM_WAL, "restore", "--from", kept, "--to",
                     cluster_->node(founder).data_directory(), "--until", std::to_string(until)});
    ASSERT_EQ(outcome.exit, (Exit{0, 0})) << outcome.error;
    for (const int node : nodes) cluster_->node(node).launch();
    for (const int node : nodes) ASSERT_TRUE(wait_for_voters(node, 3)) << cluster_->logs();
  }
};

TEST_F(ClusterLifeTest, NoAcknowledgedWriteIsLostAndClientsOnlyHaveToChangeNodes) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, steady_and({"--keep-bytes", "1gb"})));
  ASSERT_NO_FATAL_FAILURE(start_load(kLifeWriters));
  ASSERT_NO_FATAL_FAILURE(write_customers(1));
  ASSERT_NO_FATAL_FAILURE(grow_to_five());
  ASSERT_NO_FATAL_FAILURE(shrink_to_three());
  ASSERT_NO_FATAL_FAILURE(upgrade_one_after_the_other());
  ASSERT_NO_FATAL_FAILURE(hand_over_to_each());
  ASSERT_NO_FATAL_FAILURE(lose_a_disk());

  const std::vector<int> members = running();
  const std::vector<ClusterLoad::Progress> before = load_->progress();
  // The leader's time is that of the records: the others may differ by some milliseconds.
  const uint64_t moment = a_moment(cluster_->node(cluster_->leader()));
  const std::vector<ClusterLoad::Progress> after = load_->progress();
  ASSERT_NO_FATAL_FAILURE(delete_half_of_the_customers(members.back()));
  ASSERT_NO_FATAL_FAILURE(expect_progress());
  ASSERT_NO_FATAL_FAILURE(expect_nothing_lost(members));
  EXPECT_EQ(load_->errors(kToldToLeave), "") << cluster_->logs();

  ASSERT_NO_FATAL_FAILURE(restore_the_cluster(members, moment));
  expect_equal_keyspaces();
  for (const int node : members) {
    const std::unique_ptr<Client> client = cluster_->connect(node);
    expect_all_customers(*client);
    EXPECT_EQ(load_->check_restored(*client, before, after), "") << "on node " << node;
    EXPECT_EQ(client->ask({"SET", "life", "goes on"}), "OK");
  }
}

}  // namespace
}  // namespace kvorum::integration
