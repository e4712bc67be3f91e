// The number of regions that "majority" refers to, while removals are not complete.
#include "server/regions/state/quorum_members.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>

namespace kvorum::server {
namespace {

// What region 1 knows.
class QuorumMembersTest : public testing::Test {
 protected:
  using Ids = std::initializer_list<uint16_t>;

  // Regions 1 to `newest` have joined. Besides region 1, only `aware` count the newest one.
  void join(uint16_t newest, Ids aware) {
    table_.self = storage::RegionId{1};
    for (uint16_t id = 1; id <= newest; ++id) {
      table_.regions.emplace_back().id = storage::RegionId{id};
      if (id > 1) progress_.logged.raise(storage::RegionId{id}, storage::Hlc{1});
    }
    for (const uint16_t id : aware) {
      progress_.heard[storage::RegionId{id}].seen.raise(storage::RegionId{newest}, storage::Hlc{1});
    }
  }

  void remove_region(uint16_t id, Ids confirmed_by) {
    storage::Region& region = *table_.find(storage::RegionId{id});
    region.removed = true;
    for (const uint16_t each : confirmed_by) {
      region.removal_confirmed_by.push_back(storage::RegionId{each});
    }
  }

  [[nodiscard]] size_t members() const { return quorum_members(table_, progress_); }

  storage::RegionTable table_;
  storage::RegionProgress progress_;
};

TEST_F(QuorumMembersTest, AJoinDoesNotWaitForRegionsThatWereRemovedBeforeIt) {
  join(6, {2});
  remove_region(3, {5, 2, 1, 6});
  remove_region(5, {1, 2, 6});
  remove_region(4, {2, 1, 6});
  EXPECT_EQ(members(), 3u);
}

// Regions 3, 4 and 5 may know of no change, and are a majority of the five earlier members.
TEST_F(QuorumMembersTest, TheJoinerDoesNotMakeARemovalKnownAmongTheEarlierMembers) {
  join(6, {2});
  remove_region(3, {1, 2, 6});
  EXPECT_EQ(members(), 6u);
}

// Regions 3, 4 and 5 may know of the join alone, and are then a majority of five.
TEST_F(QuorumMembersTest, ARemovalWaitsWhileTheJoinerCanMakeAMajorityWithoutIt) {
  join(5, {});
  remove_region(4, {1, 2});
  EXPECT_EQ(members(), 5u);
}

}  // namespace
}  // namespace kvorum::server
