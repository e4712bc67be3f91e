// Waits between members that have to end, and end soon.
#include <map>

#include "server/engine/persistence/persistence.h"
#include "tests/unit/node/three_nodes.h"

namespace kvorum::server {
namespace {

using ClusterDelays = ThreeNodes;

TEST_F(ClusterDelays, EveryMemberGetsItsTurnThoughSnapshotsAreAlwaysDue) {
  start_three({{"snapshot-interval", "1"}, {"snapshot-changes", "1"}});
  const auto writes = [](Member* member) { return member->node->persistence().writes_snapshot(); };
  std::map<Member*, int> turns;
  for (Member* member : alive()) member->background_stuck = true;
  for (int turn = 0; turn < 6; ++turn) {
    ASSERT_EQ(say(*leads, {"SET", "k", "v"}), "+OK\r\n");
    run_ms(2000);
    const std::vector<Member*> all = alive();
    ASSERT_EQ(std::ranges::count_if(all, writes), 1);
    Member* writer = *std::ranges::find_if(all, writes);
    ++turns[writer];
    writer->background_stuck = false;
    ASSERT_TRUE(wait_for([&] { return !writes(writer); }));
    run_ms(20);  // it removes the old files
    writer->background_stuck = true;
  }
  for (Member* member : alive()) EXPECT_EQ(turns[member], 2);
}

TEST_F(ClusterDelays, AReadAtAFollowerIsAnsweredAsSoonAsTheLeaderHasDialledAgain) {
  start_three({{"election-timeout-ms", "2000"}});
  ASSERT_EQ(say(*leads, {"SET", "k", "v"}), "+OK\r\n");
  run_ms(3000);
  cut(leads->id, asked->id);
  TestClient& reader = send(*asked, {{"GET", "k"}});
  run_ms(500);
  EXPECT_EQ(reader.take(), "$1\r\nv\r\n");
}

}  // namespace
}  // namespace kvorum::server
