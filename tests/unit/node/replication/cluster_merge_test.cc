// What has to wait so that writes below a majority can be merged after a failover.
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

class MergeWaitsTest : public ThreeNodes {
 protected:
  // What `from` sends to `to` in the next second.
  std::string overhear(Member& from, Member& to) {
    std::string bytes;
    const Way way{from.id, to.id};
    for (int step = 0; step < 200; ++step) {
      held = {way};
      run_ms(5);
      bytes += from.host.unsent[to.id];
      held.clear();
      deliver(from);
    }
    return bytes;
  }
};

// Two are a majority of three, but not of four.
TEST_F(MergeWaitsTest, WritesWaitForAChangeOfVotersThatEndsMerging) {
  start(4, {{"write-quorum", "2"}, {"divergence", "merge"}});
  ASSERT_TRUE(wait_for([&] { return settled(); }));
  run_ms(500);
  leads = leader();
  for (Member* member : alive()) member->disk_stuck = member != leads;
  send(*leads, {{"MEMBER", "REMOVE", std::to_string(follower().id.value())}});
  ASSERT_TRUE(wait_for([&] { return leads->node->cluster_status().membership_busy; }));
  TestClient& writer = send(*leads, {{"SET", "k", "v"}});
  run_ms(20);
  EXPECT_EQ(writer.unexecuted(), 1u);
  for (Member* member : alive()) member->disk_stuck = false;
  EXPECT_EQ(all_replies(writer), kOk);
}

TEST_F(MergeWaitsTest, ANodeReportsItsOrphansOnlyWhenTheyAreSaved) {
  start_three({{"write-quorum", "1"}, {"divergence", "merge"}});
  run_ms(500);
  isolate(*leads);
  ASSERT_EQ(say(*leads, {"SET", "k", "v"}), kOk);
  ASSERT_TRUE(wait_for([&] { return leader() != nullptr && leader() != leads; }));
  leads->background_stuck = true;
  heal();
  EXPECT_THAT(overhear(*leads, *leader()), testing::Not(testing::HasSubstr("ORPHANS")));
  ASSERT_EQ(leads->node->log().orphaned_records(), 1u);
  leads->background_stuck = false;
  EXPECT_THAT(overhear(*leads, *leader()), testing::HasSubstr("ORPHANS"));
  EXPECT_EQ(say(*asked, {"GET", "k"}), "$1\r\nv\r\n");
}

}  // namespace
}  // namespace kvorum::server
