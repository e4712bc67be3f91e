// A leader whose disk becomes slow, or stuck, while the others' are as before: another node takes
// over, and clients see no more than a pause.
#include <string>

#include "tests/integration/cluster_load_fixture.h"

namespace kvorum::integration {
namespace {

constexpr int kNode = 1;

class SlowDiskTest : public ClusterLoadFixture {
 protected:
  // Node 1 leads under load when its syncs begin to take so long.
  void lead_with_syncs_of_ms(int ms) {
    lead_with("always", "wal.sync:after:1000:times:always=delay-" + std::to_string(ms));
  }

  void lead_with(const std::string& fsync, const std::string& point) {
    ASSERT_NO_FATAL_FAILURE(start_cluster(3, {"--election-timeout-ms", "500", "--fsync", fsync}));
    cluster_->kill(kNode);
    ASSERT_TRUE(cluster_->start(kNode, {}, point)) << cluster_->logs();
    ASSERT_NO_FATAL_FAILURE(make_leader(kNode));
    ASSERT_NO_FATAL_FAILURE(start_load(6));
  }

  void expect_another_leader() {
    EXPECT_TRUE(eventually([&] {
      return cluster_->node(kNode).log().find("the disk is slow or stuck") != std::string::npos;
    })) << cluster_->logs();
    EXPECT_TRUE(eventually([&] {
      const int leader = cluster_->leader();
      return leader != 0 && leader != kNode;
    })) << cluster_->logs();
    ASSERT_NO_FATAL_FAILURE(expect_progress());
    EXPECT_EQ(load_->errors(), "");
    // Its disk works again.
    cluster_->kill(kNode);
    ASSERT_TRUE(cluster_->start(kNode)) << cluster_->logs();
    ASSERT_NO_FATAL_FAILURE(expect_nothing_lost());
  }
};

TEST_F(SlowDiskTest, ALeaderWhoseSyncsAreSlowHandsOver) {
  ASSERT_NO_FATAL_FAILURE(lead_with_syncs_of_ms(500));
  expect_another_leader();
}

TEST_F(SlowDiskTest, ALeaderWhoseDiskIsStuckHandsOver) {
  ASSERT_NO_FATAL_FAILURE(lead_with_syncs_of_ms(3'600'000));
  expect_another_leader();
}

TEST_F(SlowDiskTest, ALeaderWhoseUnsyncedWriteIsStuckHandsOver) {
  ASSERT_NO_FATAL_FAILURE(lead_with("everysec", "wal.write:after:1000=delay-3600000"));
  expect_another_leader();
}

}  // namespace
}  // namespace kvorum::integration
