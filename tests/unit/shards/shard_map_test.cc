#include "storage/shards/shard_map.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "absl/strings/escaping.h"
#include "tests/unit/shards/even_map.h"

namespace kvorum::storage {
namespace {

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
            "09" + zeros + "000000" + zeros + "0101" + zeros +
                "02030000010403683a310101ff7f000100000000");
}

TEST(ShardMapTest, DamagedBytesAreRefusedOrKeepTheInvariants) {
  ShardMap map = with_owner(even_map(3, 1), 7, {2, 300});
  map.moves = {{1, 2, SlotSet().set(7), MoveState::kReleased, 300, 1, "why", 5, 6},
               {2, 0, map.slots_of(1)}};
  map.arrival = {0, 4, SlotSet().set(1).set(3)};
  map.hides_keys = true;
  const std::string bytes = encode(map);
  EXPECT_EQ(decode_shard_map(bytes + '\0' + '\0' + "later fields"), map);
  for (size_t at = 0; at < bytes.size(); ++at) {
    EXPECT_EQ(decode_shard_map(bytes.substr(0, at)), std::nullopt);
    for (int bit = 0; bit < 8; ++bit) {
      std::string damaged = bytes;
      damaged[at] = static_cast<char>(damaged[at] ^ (1 << bit));
      const ShardMap read = decode_shard_map(damaged).value_or(map);
      for (const Move& move : read.moves) ASSERT_LT(move.receiver, read.shards.size());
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
