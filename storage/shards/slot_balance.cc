#include "storage/shards/slot_balance.h"

#include <algorithm>
#include <map>
#include <tuple>

namespace kvorum::storage {

namespace {

constexpr char kMovesUnderWay[] =
    "slots that would have to move are moving already: wait, or send SHARD STOP";

struct Holder {
  size_t index = 0;      // of its map
  SlotSet future = {};   // its slots once all moves are done
  SlotSet movable = {};  // those that it has now
  size_t count = 0, goal = 0;
};
using Holders = std::map<ShardId, Holder>;  // so the plan is the same at each shard

// The maps are of different moments, so the highest epoch tells each slot's owner. False: a shard's
// map is missing.
bool find_future_slots(std::span<const ShardMap> maps, Holders& holders) {
  std::vector<std::pair<uint64_t, const ShardId*>> newest(kHashSlots);
  for (const ShardMap& map : maps) {
    for (const auto& [slots, owner] : map.ranges) {
      for (size_t slot = slots.first; slot <= slots.last; ++slot) {
        if (owner.epoch >= newest[slot].first)
          newest[slot] = {owner.epoch, &map.shards[owner.shard].id};
      }
    }
  }
  for (size_t slot = 0; slot < kHashSlots; ++slot) holders[*newest[slot].second].future.set(slot);
  for (auto& [id, holder] : holders)
    holder.movable = holder.future & maps[holder.index].slots_of(maps[holder.index].self);
  for (const ShardMap& map : maps) {
    for (const Shard& shard : map.shards) {
      if (!shard.removed() && !holders.contains(shard.id)) return false;
    }
    Holder& sender = holders[map.shards[map.self].id];
    for (const Move& move : map.moves) {
      if (move.finished()) continue;
      const SlotSet leaving = move.slots & sender.movable;
      sender.movable &= ~leaving;
      sender.future &= ~leaving;
      holders[map.shards[move.receiver].id].future |= leaving;
    }
  }
  return holders.size() == maps.size();
}

// Each slot goes to the taker with the fewest. Among equals, one that has more now keeps it.
void deal_slots(size_t slots, std::span<Holder* const> takers) {
  const auto rank = [](const Holder* each) {
    return std::tuple(each->goal, kHashSlots - each->count);
  };
  for (; slots > 0; --slots) ++std::ranges::min(takers, {}, rank)->goal;
}

absl::StatusOr<std::vector<PlannedMove>> moves_to_goals(Holders& holders) {
  std::vector<PlannedMove> moves;
  for (auto& [id, giver] : holders) {
    if (giver.count > giver.goal + giver.movable.count())
      return absl::UnavailableError(kMovesUnderWay);
    size_t slot = kHashSlots;
    for (auto& [other_id, taker] : holders) {
      if (giver.count <= giver.goal || taker.count >= taker.goal) continue;
      moves.push_back({giver.index, taker.index});
      while (giver.count > giver.goal && taker.count < taker.goal) {
        if (!giver.movable[--slot]) continue;
        moves.back().slots.set(slot);
        --giver.count;
        ++taker.count;
      }
    }
  }
  return moves;
}

}  // namespace

absl::StatusOr<std::vector<PlannedMove>> plan_balance(std::span<const ShardMap> maps,
                                                      std::span<const ShardId> drained) {
  Holders holders;
  for (size_t i = 0; i < maps.size(); ++i) holders[maps[i].shards[maps[i].self].id].index = i;
  if (!find_future_slots(maps, holders))
    return absl::UnavailableError("a shard was added or removed meanwhile: repeat the command");
  const auto leaves = [&](const ShardMap& map) {
    return std::ranges::count(drained, map.shards[map.self].id) > 0 ||
           map.shards[map.self].removed();
  };
  // A shard that was drained earlier takes slots only if no other is left.
  const bool refills =
      std::ranges::all_of(maps, [&](const ShardMap& map) { return map.drained || leaves(map); });
  std::vector<Holder*> takers;
  size_t free_slots = kHashSlots;
  for (auto& [id, holder] : holders) {
    holder.count = holder.future.count();
    const ShardMap& map = maps[holder.index];
    if (leaves(map) || (map.drained && !refills)) continue;
    takers.push_back(&holder);
    if (!drained.empty()) holder.goal = holder.count;
    free_slots -= holder.goal;
  }
  if (takers.empty()) return absl::InvalidArgumentError("no shard would be left to take the slots");
  deal_slots(free_slots, takers);
  return moves_to_goals(holders);
}

}  // namespace kvorum::storage
