// A follower whose keyspace differs gets a new one while writes go on.
#include "server/cluster/shipping/snapshot_transfer.h"
#include "server/engine/persistence/persistence.h"
#include "storage/keyspace/inverse.h"
#include "tests/unit/node/cluster_fixture.h"

namespace kvorum::server {
namespace {

using testing::HasSubstr;

class KeyspaceTransferTest : public ClusterFixture {
 protected:
  // The keyspace of a follower differs. Before the snapshot that it is sent gets to its disk, 20
  // MiB more are written, to `keys` keys: more than the records that a node usually keeps in
  // memory.
  void replace_under_load(int keys) {
    start(3);
    ASSERT_TRUE(wait_for([&] { return settled(); }));
    TestClient& client = connect(*leader());
    EXPECT_EQ(ask(client, {"SET", "key", "right"}), "+OK\r\n");
    run_ms(2000);
    wrong_ = &follower();
    storage::Inverse inverse;
    wrong_->node->keyspace().apply({.key = "key", .value = "wrong"},
                                   {wrong_->node->log().applied_hlc(), NodeId{1}}, inverse);
    EXPECT_EQ(ask(client, {"SET", "other", "value"}), "+OK\r\n");
    wrong_->background_stuck = true;
    Cluster& cluster = cluster_of(*wrong_->node);
    ASSERT_TRUE(wait_for([&] { return cluster.snapshots().received().total_bytes > 0; }));
    const std::string value(1 << 20, 'v');
    for (int i = 0; i < 20; ++i) {
      ASSERT_EQ(ask(client, {"SET", base::concat("large ", i % keys), value}), "+OK\r\n");
    }
    wrong_->background_stuck = false;
    ASSERT_TRUE(wait_for([&] { return !cluster.keyspace_differs(); }));
    run_ms(2000);
    EXPECT_EQ(ask(connect(*wrong_), {"GET", "key"}), "$5\r\nright\r\n");
    EXPECT_EQ(wrong_->node->keyspace().digest(), leader()->node->keyspace().digest());
  }
  int lines_with(std::string_view text) const {
    return static_cast<int>(std::count_if(
        wrong_->host.log_lines.begin(), wrong_->host.log_lines.end(),
        [&](const std::string& line) { return line.find(text) != std::string::npos; }));
  }

  Member* wrong_ = nullptr;
};

TEST_F(KeyspaceTransferTest, TheRecordsAfterItsCutAreKept) {
  ASSERT_NO_FATAL_FAILURE(replace_under_load(20));
  EXPECT_EQ(lines_with("receiving the snapshot"), 1);
}

// The follower keeps no more records in memory than the size of its keyspace, which is small here.
TEST_F(KeyspaceTransferTest, ASnapshotThatComesTooLateIsRequestedAgainAndRemoved) {
  ASSERT_NO_FATAL_FAILURE(replace_under_load(1));
  EXPECT_EQ(lines_with("receiving the snapshot"), 2);
  const auto names = wrong_->host.disk.list(wrong_->options.values().data_dir);
  ASSERT_TRUE(names.ok());
  EXPECT_THAT(*names, testing::Contains(HasSubstr(".kvs")).Times(1));
}

TEST_F(KeyspaceTransferTest, AFailedLoadStopsTheNodeAndItsNextStartRecovers) {
  start(3);
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  TestClient& client = connect(*leader());
  EXPECT_EQ(ask(client, {"SET", "key", std::string(4 << 20, 'v')}), "+OK\r\n");
  run_ms(2000);
  wrong_ = &follower();
  storage::Inverse inverse;
  wrong_->node->keyspace().apply({.key = "key", .value = "wrong"},
                                 {wrong_->node->log().applied_hlc(), NodeId{1}}, inverse);
  EXPECT_EQ(ask(client, {"SET", "other", "value"}), "+OK\r\n");
  ASSERT_TRUE(wait_for([&] { return cluster_of(*wrong_->node).snapshots().keyspace_dropped(); }));
  wrong_->host.disk.flip_bit(leader()->node->persistence().newest_snapshot()->path, 3 << 20, 1);
  ASSERT_TRUE(wait_for([&] { return lines_with("the received snapshot cannot be loaded") > 0; }));
  EXPECT_EQ(wrong_->host.exit_code, 1);
  kill(*wrong_);
  open(*wrong_);
  EXPECT_TRUE(wait_for([&] {
    return settled() && wrong_->node->keyspace().digest() == leader()->node->keyspace().digest();
  }));
}

}  // namespace
}  // namespace kvorum::server
