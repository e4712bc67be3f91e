// Nodes join and leave a cluster of real servers, while clients write.
#include <string>
#include <vector>

#include "base/text.h"
#include "tests/integration/cluster_members_fixture.h"

namespace kvorum::integration {
namespace {

using ::testing::StartsWith;

// Far longer than an election timeout: a node that misses its leader would have campaigned.
constexpr int kMemberQuietMs = 1500;
constexpr int kMemberWriters = 6;
constexpr uint64_t kMemberWrites = 2000;

class ClusterMembersTest : public ClusterMembersFixture {};

TEST_F(ClusterMembersTest, ThreeBecomeFiveAndThreeAgainUnderLoad) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, kSteady));
  ASSERT_NO_FATAL_FAILURE(start_load(kMemberWriters));
  ASSERT_NO_FATAL_FAILURE(expect_progress(kMemberWrites));
  ASSERT_NO_FATAL_FAILURE(grow_to_five());
  ASSERT_NO_FATAL_FAILURE(expect_progress(kMemberWrites));
  ASSERT_NO_FATAL_FAILURE(shrink_to_three());
  ASSERT_NO_FATAL_FAILURE(expect_progress(kMemberWrites));
  const std::vector<int> members = running();
  ASSERT_NO_FATAL_FAILURE(expect_nothing_lost(members));
  EXPECT_EQ(load_->errors(kToldToLeave), "") << cluster_->logs();

  // Their configurations name three other nodes, or some of the five.
  for (const int member : members) cluster_->kill(member);
  for (const int member : members) cluster_->node(member).launch();
  ASSERT_NO_FATAL_FAILURE(expect_nothing_lost(members));
  for (const int member : members) EXPECT_TRUE(wait_for_voters(member, 3)) << cluster_->logs();
}

TEST_F(ClusterMembersTest, APermanentLearnerAnswersReadsAndIsNotPromoted) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, kSteady));
  EXPECT_EQ(cluster_->ask(1, {"SET", "key", "value"}), "OK");
  const int learner = cluster_->add({1, 2, 3});
  ASSERT_NO_FATAL_FAILURE(add(3, learner, "LEARNER"));
  ASSERT_TRUE(cluster_->start(learner)) << cluster_->logs();
  expect_equal_keyspaces();
  EXPECT_EQ(cluster_->ask(learner, {"GET", "key"}), "value");
  EXPECT_FALSE(eventually(
      [&] { return cluster_->info(learner, "quorum", "node_role") != "learner"; }, kMemberQuietMs));
  EXPECT_EQ(cluster_->info_number(cluster_->leader(), "replication", "connected_slaves"), 3u);
  ASSERT_NO_FATAL_FAILURE(change(learner, {"MEMBER", "PROMOTE", std::to_string(learner)}));
  EXPECT_TRUE(wait_for_voters(learner, 4)) << cluster_->logs();
}

TEST_F(ClusterMembersTest, ARemovedNodeThatComesBackDisturbsNobody) {
  ASSERT_NO_FATAL_FAILURE(start_cluster(3, kSteady));
  const int gone = cluster_->a_follower();
  cluster_->kill(gone);
  const int leads = cluster_->wait_for_leader();
  ASSERT_NO_FATAL_FAILURE(remove(leads, gone));
  const uint64_t term = cluster_->info_number(leads, "quorum", "term");
  cluster_->node(gone).launch();
  ASSERT_TRUE(wait_until_told(gone)) << cluster_->logs();
  EXPECT_TRUE(cluster_->node(gone).logs("no longer a member of its cluster"));
  EXPECT_FALSE(eventually([&] { return cluster_->info_number(leads, "quorum", "term") != term; },
                          kMemberQuietMs));
  EXPECT_EQ(cluster_->ask(leads, {"SET", "key", "value"}), "OK");
  // With another directory it may join again.
  cluster_->kill(gone);
  cluster_->node(gone).wipe();
  cluster_->node(gone).launch();
  EXPECT_TRUE(eventually([&] {
    return cluster_->node(gone).log().find("MEMBER ADD " + std::to_string(gone)) !=
           std::string::npos;
  })) << cluster_->logs();
  EXPECT_THAT(cluster_->ask(gone, {"GET", "key"}), StartsWith("-CLUSTERDOWN"));
  ASSERT_NO_FATAL_FAILURE(add(leads, gone));
  EXPECT_TRUE(wait_for_voters(gone, 3)) << cluster_->logs();
  EXPECT_EQ(cluster_->ask(gone, {"GET", "key"}), "value");
}

}  // namespace
}  // namespace kvorum::integration
