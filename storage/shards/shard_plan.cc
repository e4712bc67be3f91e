#include "storage/shards/shard_plan.h"

#include <algorithm>
#include <vector>

#include "base/text.h"
#include "storage/shards/slot_moves.h"

namespace kvorum::storage {

namespace {

template <class... Parts>
absl::Status bad_plan(const Parts&... parts) {
  return absl::InvalidArgumentError(base::concat(parts...));
}

// The only shard of a deployment is like a cluster without shards: no other one counts on it.
SlotSet former_slots(const ShardMap& map) {
  return map.shards.size() > 1 ? map.slots_of(map.self) : SlotSet();
}

// A former shard may have been detached or backed up before it heard of a release.
void take_released_slots(std::span<const ListedCluster> listed, ShardMap& map) {
  for (const ListedCluster& each : listed) {
    if (!map.arrival.has_value() || !each.map.has_value()) continue;
    const ShardMap& sender = *each.map;
    const std::optional<uint16_t> receiver = sender.index_of(map.shards[map.self].id);
    if (!receiver.has_value() ||
        sender.shards[sender.self].id != map.shards[map.arrival->sender].id)
      continue;
    const SlotSet released =
        map.arrival->slots & sender.slots_of(*receiver) & moved_since(map, sender);
    const std::vector<SlotOwner> theirs = sender.owners();
    std::vector<SlotOwner> owners = map.owners();
    for (size_t slot = 0; slot < kHashSlots; ++slot) {
      if (released[slot]) owners[slot] = {map.self, theirs[slot].epoch};
    }
    map.set_owners(owners);
  }
}

// Of backups from different moments, several may have a slot. The newest owner keeps it.
void drop_outdated_claims(std::span<const ListedCluster> listed, std::span<SlotSet> wanted) {
  for (size_t i = 0; i < listed.size(); ++i) {
    for (size_t other = 0; other < listed.size() && listed[i].slots.none(); ++other) {
      const std::optional<ShardMap>&own = listed[i].map, &theirs = listed[other].map;
      const SlotSet both = wanted[i] & wanted[other];
      if (own && theirs && both.any() && own->deployment == theirs->deployment)
        wanted[i] &= ~(both & former_slots(*theirs) & moved_since(*own, *theirs));
    }
  }
}

std::vector<SlotSet> wanted_slots(std::span<const ListedCluster> listed) {
  std::vector<SlotSet> wanted;
  for (const ListedCluster& each : listed) {
    wanted.push_back(each.slots);
    if (each.slots.any() || !each.map.has_value()) continue;
    // Its backup may be from the time before the others were added.
    const bool with_others = std::ranges::count_if(listed, [&](const ListedCluster& other) {
                               return deployment_of(other.map) == each.map->deployment;
                             }) > 1;
    wanted.back() = with_others ? each.map->slots_of(each.map->self) : former_slots(*each.map);
  }
  drop_outdated_claims(listed, wanted);
  if (std::ranges::any_of(wanted, [](const SlotSet& slots) { return slots.any(); })) return wanted;
  // Do not divide evenly: a lost shard's former deployment still serves its other slots.
  const auto is_lost = [](const ListedCluster& each) {
    return each.map.has_value() && each.map->stage == ShardStage::kLost;
  };
  if (std::ranges::any_of(listed, is_lost)) return wanted;
  // Rounded to the nearest slot, which gives three shards the ranges known from Redis Cluster.
  const auto first_of = [count = listed.size()](size_t i) {
    return (i * kHashSlots + count / 2) / count;
  };
  for (size_t i = 0; i < wanted.size(); ++i)
    add_slots({first_of(i), first_of(i + 1) - 1}, wanted[i]);
  return wanted;
}

// How the list differs from a deployment that exists; empty: it does not.
std::string difference(std::span<const ListedCluster> listed, const ShardMap& map) {
  SlotSet covered;
  for (const ListedCluster& each : listed) {
    const std::optional<uint16_t> index = map.index_of(each.shard.id);
    if (!index.has_value()) return base::concat("to which ", each.address, " does not belong");
    const SlotSet slots = map.slots_of(*index);
    if (each.slots.any() && each.slots != slots)
      return base::concat("in which ", each.address, " has other slots");
    covered |= slots;
  }
  return covered.all() ? "" : "with shards that are not listed";
}

// If one side of a move is lost, the other may have the only copy of the slots, as hidden keys.
absl::Status check_last_copies(std::span<const ListedCluster> listed,
                               std::span<const SlotSet> wanted) {
  std::vector<SlotSet> whole;
  SlotSet safe;
  for (size_t i = 0; i < listed.size(); ++i) {
    const std::optional<ShardMap>& map = listed[i].map;
    whole.push_back(map.has_value() && map->shards.size() > 1 ? kept_slots(*map) : SlotSet());
    safe |= (whole[i] & wanted[i]) | (map.has_value() ? former_slots(*map) : SlotSet());
  }
  for (size_t i = 0; i < listed.size(); ++i) {
    if ((whole[i] & ~safe).none()) continue;
    return bad_plan(
        listed[i].address, " has the only copy of ", name_slots(whole[i] & ~safe),
        ", from a move: list all shards, or name these and its own slots after its SLOTS");
  }
  return absl::OkStatus();
}

// `id`: in the former deployment, which a restored cluster no longer has.
bool is_listed(const ShardId& id, std::span<const ListedCluster> listed) {
  return std::ranges::any_of(listed, [&](const ListedCluster& each) {
    return each.map.has_value() && each.map->shards[each.map->self].id == id;
  });
}

// An old backup claims slots that have moved since. If their owner was forgotten, both would serve.
absl::Status check_unlisted_owners(std::span<const ListedCluster> listed,
                                   const ListedCluster& claimant, const SlotSet& claimed) {
  if (claimant.slots.any() || !claimant.map.has_value()) return absl::OkStatus();
  for (const ListedCluster& other : listed) {
    if (!other.map.has_value() || other.map->deployment != claimant.map->deployment) continue;
    for (const auto& [range, owner] : other.map->ranges) {
      const Shard& shard = other.map->shards[owner.shard];
      SlotSet slots;
      add_slots(range, slots);
      slots &= claimed;
      if (slots.none() || is_listed(shard.id, listed)) continue;
      slots &= moved_since(*claimant.map, *other.map);
      if (slots.none()) continue;
      return bad_plan(claimant.address, " has old keys of ", name_slots(slots), ", which moved to ",
                      shard.leader_address(),
                      ": list that shard too. If it is lost, name the new owner with SLOTS");
    }
  }
  return absl::OkStatus();
}

// If the slots have moved between two backups, an earlier state of their sender still has the keys.
std::string advice_for_unowned(std::span<const ListedCluster> listed, const SlotSet& unowned) {
  const Move* newest = nullptr;
  std::string advice = "list all shards, or assign them with SLOTS, which brings back no keys";
  for (const ListedCluster& each : listed) {
    if (!each.map.has_value()) continue;
    for (const Move& move : each.map->moves) {
      const Shard& receiver = each.map->shards[move.receiver];
      const bool is_newer = move.epoch > (newest != nullptr ? newest->epoch : 0);
      if (!is_newer || (move.slots & unowned).none() || !is_listed(receiver.id, listed)) continue;
      newest = &move;
      advice = base::concat(
          name_slots(move.slots), " moved from ", each.address, " to ", receiver.leader_address(),
          ", whose data is older. Restore the receiver to a later moment, or the sender to before "
          "the move (--until ",
          1000 * move.created_s, "). SLOTS can assign them too, but without their keys");
    }
  }
  return advice;
}

absl::StatusOr<ShardMap> plan_anew(std::vector<ListedCluster> listed, const RandomId& deployment) {
  for (ListedCluster& each : listed) {
    if (each.map.has_value()) take_released_slots(listed, *each.map);
  }
  const std::vector<SlotSet> wanted = wanted_slots(listed);
  if (absl::Status status = check_last_copies(listed, wanted); !status.ok()) return status;
  ShardMap map{.deployment = deployment};
  std::vector<SlotOwner> owners(kHashSlots);
  SlotSet covered;
  for (size_t i = 0; i < listed.size(); ++i) {
    if (absl::Status status = check_unlisted_owners(listed, listed[i], wanted[i]); !status.ok())
      return status;
    const ShardMap former = listed[i].map.value_or(ShardMap());
    const std::vector<SlotOwner> former_owners = former.owners();
    for (size_t slot = 0; slot < kHashSlots; ++slot) {
      if (!wanted[i][slot]) continue;
      if (const size_t other = owners[slot].shard; covered[slot]) {
        return bad_plan("both ", listed[other].address, " and ", listed[i].address, " would own ",
                        name_slots(wanted[other] & wanted[i]));
      }
      owners[slot].shard = static_cast<uint16_t>(i);
      if (former_owners[slot].shard == former.self) owners[slot].epoch = former_owners[slot].epoch;
    }
    covered |= wanted[i];
    map.shards.push_back(listed[i].shard);
  }
  if (!covered.all())
    return bad_plan("no listed cluster would own ", name_slots(~covered), ": ",
                    advice_for_unowned(listed, ~covered));
  map.set_owners(owners);
  return map;
}

}  // namespace

absl::StatusOr<ShardMap> plan_deployment(std::span<const ListedCluster> listed,
                                         const RandomId& new_deployment) {
  for (size_t i = 0; i < listed.size(); ++i) {
    for (const ListedCluster& earlier : listed.first(i)) {
      if (earlier.shard.id == listed[i].shard.id) {
        return bad_plan(earlier.address, " and ", listed[i].address,
                        " are the same cluster, or copies of one");
      }
      for (const ShardMember& member : listed[i].shard.members) {
        if (member.address.empty() || !earlier.shard.has_member_at(member.address)) continue;
        return bad_plan("both ", earlier.address, " and ", listed[i].address, " have ",
                        member.address, " in the option peers");
      }
    }
  }
  for (const ListedCluster& each : listed) {
    if (!each.map.has_value() || !each.map->serves_with_others()) continue;
    const std::string how = difference(listed, *each.map);
    if (how.empty()) return *each.map;
    return bad_plan(each.address, " is a shard of a deployment ", how,
                    ": see SHARD ADD and SHARD DETACH");
  }
  return plan_anew({listed.begin(), listed.end()}, new_deployment);
}

std::string obstacle_to_taking(const ShardMap& offered, const ShardId& id, const ShardMap* own,
                               const SlotSet& occupied) {
  const std::optional<uint16_t> index = offered.index_of(id);
  if (!index.has_value()) return "it is not in the offered map";
  if (own != nullptr && own->serves_with_others() && !has_left(*own))
    return "it is a shard of another deployment";
  if (offered.shards[*index].joined || (own != nullptr && own->deployment == offered.deployment)) {
    return "it has left this deployment, or was restored: SHARD DETACH the other shards, then "
           "SHARD CREATE";
  }
  const SlotSet others = ~offered.slots_of(*index);
  // Their new owner might begin to serve them first.
  if (own != nullptr && !own->stopped() && (former_slots(*own) & others).any()) {
    return base::concat("it still serves ", name_slots(former_slots(*own) & others));
  }
  if (own != nullptr && own->shards.size() > 1) {
    // Clients would see only some of these keys, or half of a long value.
    if (const SlotSet partial = occupied & ~others & ~kept_slots(*own); partial.any())
      return base::concat("it has an incomplete copy of ", name_slots(partial),
                          ": give those to another cluster, or restore another moment");
  }
  return {};
}

SlotSet slots_to_drop(const ShardMap& offered, const ShardId& id, const ShardMap* own,
                      const SlotSet& occupied) {
  const SlotSet others = occupied & ~offered.slots_of(offered.index_of(id).value_or(0));
  if (own == nullptr || own->shards.size() == 1) return others;
  // Not hidden keys (see check_last_copies), nor those of slots that have moved on since.
  return others & former_slots(*own) & ~moved_since(*own, offered);
}

}  // namespace kvorum::storage
