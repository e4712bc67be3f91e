// Log that only the witness still has reaches the archive.
#include "storage/log/wal.h"
#include "tests/unit/node/persistence/cluster_archive_fixture.h"

namespace kvorum::server {
namespace {

// The parameter says whether the witness has the option archive.
class WitnessArchiveTest : public ClusterArchive, public testing::WithParamInterface<bool> {
 protected:
  void write_past_snapshots() {
    for (int i = 0; i < 150; ++i, run_ms(40)) {
      write();
      ASSERT_EQ(say(*leads, {"SET", "1", std::string(30'000, 'w')}), "+OK\r\n");
    }
  }
  // Afterwards the store is down, and the data node `asked` has missed the log that it lacks.
  void write_while_store_and_follower_are_down() {
    prepare = [this](Member& member) {
      member.host.archive_store = [this, &member] { return bucket.connect(member.host.disk); };
      const bool is_witness = member.id == NodeId{3};
      if (is_witness) set(member, "witness", "yes");
      if (!is_witness || GetParam()) set(member, "archive", "bucket");
    };
    ASSERT_NO_FATAL_FAILURE(start_three(
        {{"snapshot-wal-size", "1mb"}, {"segment-size", "64kb"}, {"backlog-size", "1mb"}}));
    ASSERT_EQ(third->id, NodeId{3});
    kill(*asked);
    write_past_snapshots();
    wait_until_current(30'000);
    archived_ = storage::Lsn{figures().lsn};
    run_ms(1000);
    bucket.draw_fault = [] { return Fault::kRefused; };
    write_past_snapshots();
  }
  void expect_no_gap() {
    ASSERT_TRUE(wait_for([&] { return leader() == asked; }, 20'000));
    ASSERT_GT(asked->node->log().wal().oldest_lsn(), archived_.next());
    bucket.draw_fault = [] { return Fault::kNone; };
    wait_until_current(20'000);
    EXPECT_FALSE(has_logged(*asked, "the archive has a gap"));
    expect_whole();
  }

  storage::Lsn archived_{0};
};

TEST_P(WitnessArchiveTest, TheDataNodeHasGotTheWitnessesSnapshot) {
  ASSERT_NO_FATAL_FAILURE(write_while_store_and_follower_are_down());
  kill(*leads);
  open(*asked);
  expect_no_gap();
}

TEST_P(WitnessArchiveTest, TheDataNodeHasGotTheLostLeadersSnapshot) {
  ASSERT_NO_FATAL_FAILURE(write_while_store_and_follower_are_down());
  open(*asked);
  const storage::Lsn last = leads->node->log().last().lsn;
  ASSERT_TRUE(
      wait_for([&] { return settled() && asked->node->log().applied().lsn >= last; }, 20'000));
  kill(*leads);
  expect_no_gap();
}

INSTANTIATE_TEST_SUITE_P(WithAndWithoutTheOption, WitnessArchiveTest, testing::Bool());

}  // namespace
}  // namespace kvorum::server
