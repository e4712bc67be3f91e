// When a node defragments, and how fast.
#include "server/engine/keys/defragmenter.h"

#include <gmock/gmock.h>

#include "tests/unit/node/node_fixture.h"

namespace kvorum::server {
namespace {

class DefragmenterTest : public NodeFixture {
 protected:
  static constexpr uint64_t kKeys = 2000;

  DefragmenterTest() {
    std::vector<std::string> command = {"MSET"};
    for (uint64_t i = 0; i < 2 * kKeys; ++i) command.push_back(std::to_string(i));
    run(command);
  }
  void tick_with(uint64_t allocated_mib, uint64_t active_mib, int ticks = 1) {
    host.memory.heap = {allocated_mib << 20, active_mib << 20};
    for (; ticks > 0; --ticks) {
      advance_ms(100);
      tick();
    }
  }
  uint64_t keys_seen() {
    return node->statistics().defrag_key_hits + node->statistics().defrag_key_misses;
  }
};

TEST_F(DefragmenterTest, NothingHappensWithLittleWasteOrWhenTurnedOff) {
  tick_with(1000, 1090);
  tick_with(2, 9);
  EXPECT_EQ(run({"CONFIG", "SET", "activedefrag", "no"}), "+OK\r\n");
  tick_with(100, 300);
  EXPECT_EQ(keys_seen(), 0u);
}

TEST_F(DefragmenterTest, EffortFollowsTheWasteAndAPassLeavesNoTrace) {
  const storage::Position last = node->log().last();
  const storage::Digest digest = node->keyspace().digest();
  tick_with(100, 112);
  EXPECT_EQ(node->defragmenter().effort_percent(), 1);
  tick_with(100, 300);
  EXPECT_THAT(run({"INFO"}), testing::HasSubstr("active_defrag_running:25\r\n"));
  EXPECT_LT(keys_seen(), kKeys);
  tick_with(100, 100, 10);
  EXPECT_THAT(run({"INFO"}), testing::HasSubstr("active_defrag_running:0\r\n"));
  EXPECT_THAT(run({"INFO"}), testing::HasSubstr("active_defrag_key_hits:2000\r\n"));
  EXPECT_EQ(node->log().last(), last);
  EXPECT_EQ(node->keyspace().digest(), digest);
}

TEST_F(DefragmenterTest, WasteThatCannotBeMovedIsTriedEverMoreRarelyUnlessItGrows) {
  host.memory.wants_moves = false;
  tick_with(100, 150, 600);
  EXPECT_EQ(keys_seen(), 6 * kKeys);
  tick_with(100, 170);
  EXPECT_GT(keys_seen(), 6 * kKeys);
}

TEST_F(DefragmenterTest, NearTheMemoryLimitAPassKeepsAheadOfTheGrowth) {
  set_option("memory-limit", "1056mb");
  tick_with(780, 830, 2);
  EXPECT_GT(keys_seen(), 0u);
  EXPECT_LT(keys_seen(), kKeys / 2);
  tick_with(780, 920);
  EXPECT_EQ(keys_seen(), kKeys);
}

}  // namespace
}  // namespace kvorum::server
