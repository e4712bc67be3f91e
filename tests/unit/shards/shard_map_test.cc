#include "storage/shards/shard_map.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "absl/strings/escaping.h"
#include "storage/shards/shard_plan.h"

namespace kvorum::storage {
namespace {

ShardMap even_map(size_t shards, uint16_t self = 0) {
  std::vector<ListedCluster> listed;
  for (size_t i = 1; i <= shards; ++i) {
    listed.push_back(
        {.address = "h:1", .shard = {{static_cast<uint8_t>(i)}, Term{2}, 3, {{NodeId{4}, "h:1"}}}});
  }
  ShardMap map = plan_deployment(listed, {9}).value();
  map.self = self;
  return map;
}

ShardMap with_owner(ShardMap map, size_t slot, SlotOwner owner) {
  std::vector<SlotOwner> owners = map.owners();
  owners[slot] = owner;
  map.set_owners(owners);
  return map;
}

TEST(ShardMapTest, NewClustersShareTheSlotsEvenly) {
  EXPECT_EQ(slots_text(even_map(3).slots_of(1)), "5461-10922");
  for (const size_t shards : {size_t{1}, size_t{7}, kMaxShards}) {
    const ShardMap map = even_map(shards);
    ASSERT_EQ(map.ranges.size(), shards);
    for (const auto& [slots, owner] : map.ranges) {
      EXPECT_LE(map.slots_of(owner.shard).count() - kHashSlots / shards, 1u);
      EXPECT_EQ(map.owner_of(slots.first), map.shards[owner.shard]);
      EXPECT_EQ(map.owner_of(slots.last), map.shards[owner.shard]);
    }
  }
}

TEST(ShardMapTest, ItsBytesAreFixed) {
  const std::string zeros(30, '0');
  EXPECT_EQ(absl::BytesToHexString(encode(even_map(1))),
            "09" + zeros + "000000" + zeros + "0101" + zeros + "020300010403683a310101ff7f0001");
}

TEST(ShardMapTest, DamagedBytesAreRefusedOrKeepTheInvariants) {
  const ShardMap map = with_owner(even_map(3, 1), 7, {2, 300});
  const std::string bytes = encode(map);
  EXPECT_EQ(decode_shard_map(bytes + "later fields"), map);
  for (size_t at = 0; at < bytes.size(); ++at) {
    EXPECT_EQ(decode_shard_map(bytes.substr(0, at)), std::nullopt);
    for (int bit = 0; bit < 8; ++bit) {
      std::string damaged = bytes;
      damaged[at] = static_cast<char>(damaged[at] ^ (1 << bit));
      const ShardMap read = decode_shard_map(damaged).value_or(map);
      ASSERT_LT(read.self, read.shards.size());
      ASSERT_EQ(read.ranges.back().slots.last, kHashSlots - 1);
      for (const OwnedRange& range : read.ranges)
        ASSERT_FALSE(read.shards.at(range.owner.shard).members.empty());
    }
  }
}

TEST(ShardMapTest, StatusesMayComeLateOrTwice) {
  std::array heard = {even_map(3, 1), with_owner(even_map(3, 2), 6000, {2, 2}), even_map(4, 1),
                      with_owner(even_map(3, 1), 6001, {2, 9})};
  heard[0].shards[1].joined = true;
  heard[1].shards[1].revision = 99;
  heard[2].shards[1].term = Term{5};
  // The last one speaks of another shard's slot, and is not believed.
  ShardMap expected = with_owner(even_map(3), 6000, {2, 2});
  expected.shards = even_map(4).shards;
  expected.shards[1].joined = true;
  expected.shards[1].term = Term{5};
  std::array<size_t, 5> order = {0, 0, 1, 2, 3};
  do {
    ShardMap map = even_map(3);
    for (const size_t next : order) merge_shard_map(heard[next], map);
    ASSERT_EQ(map, expected);
  } while (std::ranges::next_permutation(order).found);
}

TEST(ShardMapTest, AHigherEpochForAnOwnSlotStopsTheShard) {
  ShardMap map = even_map(2);
  merge_shard_map(with_owner(even_map(2, 1), 0, {1, 2}), map);
  EXPECT_EQ(map.stage, ShardStage::kSuperseded);
  EXPECT_EQ(map.ranges, even_map(2).ranges);
}

}  // namespace
}  // namespace kvorum::storage
