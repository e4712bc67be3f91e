#include "storage/shards/slot_moves.h"

#include <gtest/gtest.h>

#include <array>
#include <tuple>

#include "tests/support/random.h"
#include "tests/unit/shards/even_map.h"

namespace kvorum::storage {
namespace {

// Three shards move three slots. Each may hear any map that another one has ever had.
class MovingShards {
 public:
  explicit MovingShards(uint64_t seed) : random_(seed) {}

  void step() {
    const size_t self = random_.below(3), other = (self + 1 + random_.below(2)) % 3;
    ShardMap map = pasts_[self].back();
    act(random_.one_in(4) ? random_.pick(pasts_[other]) : pasts_[other].back(), map);
    store(map);
  }

  void settle() {
    for (size_t round = 0; round < 27; ++round) {
      ShardMap map = pasts_[round % 3].back();
      cancel_moves(0, map);
      if (round % 3 != round / 3 % 3) hear(pasts_[round / 3 % 3].back(), map);
      store(map);
    }
    for (const std::vector<ShardMap>& past : pasts_) {
      EXPECT_EQ(kept_slots(past.back()), past.back().slots_of(past.back().self));
      EXPECT_EQ(past.back().ranges, pasts_[0].back().ranges);
    }
  }

  int releases = 0;

 private:
  static void hear(const ShardMap& theirs, ShardMap& map) {
    merge_shard_map(theirs, map);
    follow_moves(theirs, 0, map);
  }

  void act(const ShardMap& theirs, ShardMap& map) {
    const Move* const move = map.current_move();
    const SlotSet offered = offered_slots(theirs, theirs.attempt, map);
    const uint64_t dice = random_.below(20);
    if (dice == 0) {
      cancel_moves(0, map);
    } else if (dice == 1 && move != nullptr && move->state != MoveState::kReleased) {
      fail_attempt({"a restart"}, 0, map);
    } else if (dice < 6) {
      std::ignore = queue_move(SlotSet(1 + random_.below(7)), theirs.self, 0, map);
    } else if (dice < 12) {
      hear(theirs, map);
    } else if (offered.any() && may_receive(offered, map)) {
      map.arrival = {theirs.self, theirs.attempt, offered};
      map.hides_keys = true;
    } else if (is_ready_for(map, theirs)) {
      release_slots(theirs, 0, map);
      ++releases;
    } else if (move != nullptr && move->state == MoveState::kQueued) {
      begin_attempt(0, map);
    }
  }

  void store(const ShardMap& map) {
    if (map == pasts_[map.self].back()) return;
    ASSERT_TRUE(map.serves_with_others() && decode_shard_map(encode(map)) == map);
    pasts_[map.self].push_back(map);
    SlotSet owned, awaited;
    for (const std::vector<ShardMap>& past : pasts_) {
      const ShardMap& each = past.back();
      ASSERT_TRUE((owned & each.slots_of(each.self)).none());
      owned |= each.slots_of(each.self);
      if (each.arrival.has_value()) awaited |= each.arrival->slots;
    }
    ASSERT_TRUE((owned | awaited).all());
  }

  simulation::Random random_;
  std::array<std::vector<ShardMap>, 3> pasts_ = {
      {{even_map(3, 0)}, {even_map(3, 1)}, {even_map(3, 2)}}};
};

TEST(SlotMovesTest, WithLateAndRepeatedStatusesEachSlotKeepsOneOwner) {
  int releases = 0;
  for (uint64_t seed = 1; seed <= 10 && !HasFailure(); ++seed) {
    MovingShards shards(seed);
    for (int i = 0; i < 2000; ++i) shards.step();
    shards.settle();
    releases += shards.releases;
  }
  EXPECT_GT(releases, 100);
}

TEST(SlotMovesTest, AFailureIsForgottenWhenSomeOfItsSlotsAreQueuedAgain) {
  ShardMap map = even_map(2);
  for (const unsigned slots : {0b0001U, 0b0110U, 0b1100U}) {
    ASSERT_EQ(queue_move(SlotSet(slots), 1, 0, map), "");
    fail_attempt({"no room", /*is_final=*/true}, 0, map);
  }
  ASSERT_EQ(map.moves.size(), 2u);
  EXPECT_EQ(map.moves[0].slots | map.moves[1].slots, SlotSet(0b1101));
}

TEST(SlotMovesTest, TheQueueAndItsHistoryAreLimited) {
  ShardMap map = even_map(2);
  for (size_t slot = 0; slot < kMaxQueuedMoves; ++slot)
    ASSERT_EQ(queue_move(SlotSet().set(slot), 1, 0, map), "");
  EXPECT_EQ(queue_move(SlotSet().set(0), 1, 0, map), "");
  EXPECT_EQ(queue_move(SlotSet().set(999), 1, 0, map), "a shard queues at most 256 moves");
  EXPECT_EQ(cancel_moves(0, map), kMaxQueuedMoves);
  EXPECT_EQ(queue_move(SlotSet().set(999), 1, 0, map), "");
  EXPECT_EQ(map.moves.size(), 17u);
}

}  // namespace
}  // namespace kvorum::storage
