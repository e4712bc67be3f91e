#include "storage/shards/shard_map.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/check.h"

namespace kvorum::storage {

namespace {

const OwnedRange& range_with(size_t slot, const ShardMap& map) {
  const auto is_before = [slot](const OwnedRange& range) { return range.slots.last < slot; };
  return *std::ranges::partition_point(map.ranges, is_before);
}

void merge_description(const Shard& heard, ShardMap& map) {
  const std::optional<uint16_t> index = map.index_of(heard.id);
  if (!index.has_value()) return map.shards.push_back(heard);
  Shard& known = map.shards[*index];
  const uint32_t removals = std::max(known.removals, heard.removals);
  const bool joined = known.joined || heard.joined;
  const bool is_newer = std::tie(known.term, known.revision) < std::tie(heard.term, heard.revision);
  if (is_newer && *index != map.self) known = heard;
  known.joined = joined;
  known.removals = removals;
}

void append_moves(const ShardMap& map, std::string& out) {
  append_varint(map.moves.size(), out);
  for (const Move& move : map.moves) {
    append_varint(move.number, out);
    append_varint(move.receiver, out);
    append_slots(move.slots, out);
    append_varint(static_cast<uint8_t>(move.state), out);
    append_varint(move.epoch, out);
    append_varint(move.failures, out);
    append_sized(move.message, out);
    append_varint(move.created_s, out);
    append_varint(move.updated_s, out);
    append_varint(move.insists ? 1 : 0, out);
  }
  append_varint(map.attempt, out);
  append_varint(map.hides_keys ? 1 : 0, out);
  append_varint(map.arrival.has_value() ? 1 : 0, out);
  if (!map.arrival.has_value()) return;
  append_varint(map.arrival->sender, out);
  append_varint(map.arrival->attempt, out);
  append_slots(map.arrival->slots, out);
}

void read_moves(FieldReader& fields, ShardMap& map) {
  for (size_t left = fields.number(kHashSlots); left > 0 && fields.ok(); --left) {
    map.moves.push_back({fields.number(), fields.number<uint16_t>(), read_slots(fields),
                         MoveState{fields.number(static_cast<uint8_t>(MoveState::kCancelled))},
                         fields.number(), fields.number<uint32_t>(), std::string(fields.text()),
                         fields.number(), fields.number(), fields.flag()});
  }
  map.attempt = fields.number();
  map.hides_keys = fields.flag();
  if (fields.flag())
    map.arrival = Arrival{fields.number<uint16_t>(), fields.number(), read_slots(fields)};
}

bool share_an_address(const Shard& one, const Shard& other) {
  return std::ranges::any_of(
      one.members, [&](const ShardMember& member) { return other.has_member_at(member.address); });
}

bool moves_are_sound(const ShardMap& map) {
  const auto is_other_shard = [&](uint16_t index) {
    return index < map.shards.size() && index != map.self;
  };
  const SlotSet own = map.slots_of(map.self);
  const Move* const current = map.current_move();
  SlotSet staying = own;
  for (const Move& move : map.moves) {
    if (!is_other_shard(move.receiver)) return false;
    if (move.finished()) continue;
    if (move.state != MoveState::kQueued && &move != current) return false;
    if ((move.slots & (move.state == MoveState::kReleased ? own : ~staying)).any()) return false;
    staying &= ~move.slots;
  }
  return !map.arrival.has_value() || (map.hides_keys && is_other_shard(map.arrival->sender) &&
                                      (map.arrival->slots & own).none());
}

}  // namespace

bool Shard::has_member_at(std::string_view address) const {
  return std::ranges::count(members, address, &ShardMember::address) > 0;
}

bool ShardMap::is_gone(const Shard& shard) const {
  if (!shard.removed()) return false;
  const auto has_its_id = [&](uint16_t index) { return shards[index].id == shard.id; };
  return !has_its_id(self) && !(arrival.has_value() && has_its_id(arrival->sender)) &&
         std::ranges::none_of(
             ranges, [&](const OwnedRange& each) { return has_its_id(each.owner.shard); }) &&
         std::ranges::none_of(moves, [&](const Move& each) {
           return each.state == MoveState::kReleased && has_its_id(each.receiver);
         });
}

const Move* ShardMap::current_move() const {
  const auto found = std::ranges::find_if_not(moves, &Move::finished);
  return found == moves.end() ? nullptr : &*found;
}

std::optional<uint16_t> ShardMap::index_of(const ShardId& id) const {
  const auto found = std::ranges::find(shards, id, &Shard::id);
  if (found == shards.end()) return std::nullopt;
  return static_cast<uint16_t>(found - shards.begin());
}

SlotSet ShardMap::slots_of(uint16_t shard) const {
  SlotSet slots;
  for (const OwnedRange& range : ranges) {
    if (range.owner.shard == shard) add_slots(range.slots, slots);
  }
  return slots;
}

const Shard& ShardMap::owner_of(size_t slot) const {
  return shards[range_with(slot, *this).owner.shard];
}

std::vector<SlotOwner> ShardMap::owners() const {
  std::vector<SlotOwner> all;
  for (const OwnedRange& range : ranges) all.resize(range.slots.last + 1, range.owner);
  return all;
}

void ShardMap::set_owners(std::span<const SlotOwner> owners) {
  CHECK(owners.size() == kHashSlots);
  ranges.clear();
  for (size_t slot = 0; slot < kHashSlots; ++slot) {
    if (slot == 0 || owners[slot] != owners[slot - 1])
      ranges.push_back({{slot, slot}, owners[slot]});
    ranges.back().slots.last = slot;
  }
}

void merge_shard_map(const ShardMap& theirs, ShardMap& map) {
  for (const Shard& heard : theirs.shards) merge_description(heard, map);
  const uint16_t sender = map.index_of(theirs.shards[theirs.self].id).value_or(map.self);
  CHECK(theirs.deployment == map.deployment && sender != map.self);
  const auto is_news = [&](const OwnedRange& range) {
    const OwnedRange& known = range_with(range.slots.first, map);
    return range.owner.shard == theirs.self &&
           (known.slots.last < range.slots.last || known.owner.epoch < range.owner.epoch);
  };
  if (std::ranges::none_of(theirs.ranges, is_news)) return;  // as for most statuses
  std::vector<SlotOwner> owners = map.owners();
  for (const auto& [slots, claim] : theirs.ranges) {
    if (claim.shard != theirs.self) continue;
    for (size_t slot = slots.first; slot <= slots.last; ++slot) {
      if (claim.epoch <= owners[slot].epoch) continue;
      if (owners[slot].shard == map.self) {
        map.stage = ShardStage::kSuperseded;
      } else {
        owners[slot] = {sender, claim.epoch};
      }
    }
  }
  map.set_owners(owners);
}

bool is_replaced(const ShardMap& own, const ShardMap& theirs) {
  if (!std::ranges::contains(theirs.predecessors, own.deployment) || own.slots_of(own.self).none())
    return false;
  // Copies of shards have the ids of their originals, and must not stop those.
  const Shard &self = own.shards[own.self], &sender = theirs.shards[theirs.self];
  const std::optional<uint16_t> known = own.index_of(sender.id);
  if (!known.has_value() || !share_an_address(own.shards[*known], sender)) return false;
  // An unfinished SHARD CREATE may list this shard. A standalone node's backup has its id too.
  const std::optional<uint16_t> listed = theirs.index_of(self.id);
  return !listed.has_value() || theirs.shards[*listed].joined ||
         !share_an_address(theirs.shards[*listed], self);
}

SlotSet moved_since(const ShardMap& older, const ShardMap& newer) {
  SlotSet moved;
  if (older.ranges == newer.ranges) return moved;
  const std::vector<SlotOwner> before = older.owners(), after = newer.owners();
  for (size_t slot = 0; slot < kHashSlots; ++slot)
    moved[slot] = before[slot].epoch < after[slot].epoch;
  return moved;
}

void append_slots(const SlotSet& slots, std::string& out) {
  const std::vector<SlotRange> ranges = ranges_of(slots);
  append_varint(ranges.size(), out);
  for (const auto [first, last] : ranges) {
    append_varint(first, out);
    append_varint(last - first, out);
  }
}

SlotSet read_slots(FieldReader& fields) {
  SlotSet slots;
  for (size_t left = fields.number(kHashSlots); left > 0 && fields.ok(); --left) {
    const size_t first = fields.number(kHashSlots - 1);
    add_slots({first, first + fields.number(kHashSlots - 1 - first)}, slots);
  }
  fields.require(slots.any());
  return slots;
}

void append_shard(const Shard& shard, std::string& out) {
  append_id(shard.id, out);
  append_varint(shard.term.value(), out);
  append_varint(shard.revision, out);
  append_varint(shard.joined ? 1 : 0, out);
  append_varint(shard.removals, out);
  append_varint(shard.members.size(), out);
  for (const ShardMember& member : shard.members) {
    append_varint(member.id.value(), out);
    append_sized(member.address, out);
    append_varint(member.voter ? 1 : 0, out);
    append_varint(member.up ? 1 : 0, out);
  }
}

Shard read_shard(FieldReader& fields) {
  Shard shard{fields.id(), Term{fields.number()}, fields.number()};
  shard.joined = fields.flag();
  shard.removals = fields.number<uint32_t>();
  for (size_t left = fields.number<uint16_t>(); left > 0 && fields.ok(); --left) {
    shard.members.push_back({NodeId{fields.number<uint16_t>()}, std::string(fields.text()),
                             fields.flag(), fields.flag()});
  }
  fields.require(!shard.members.empty());
  return shard;
}

std::string encode(const ShardMap& map) {
  std::string out;
  append_id(map.deployment, out);
  append_varint(map.self, out);
  append_varint(static_cast<uint8_t>(map.stage), out);
  append_id(map.only_instance, out);
  append_varint(map.shards.size(), out);
  for (const Shard& shard : map.shards) append_shard(shard, out);
  for (const auto& [slots, owner] : map.ranges) {
    append_varint(slots.last - slots.first, out);
    append_varint(owner.shard, out);
    append_varint(owner.epoch, out);
  }
  append_moves(map, out);
  if (map.drained || !map.predecessors.empty()) append_varint(map.drained ? 1 : 0, out);
  if (map.predecessors.empty()) return out;
  append_varint(map.predecessors.size(), out);
  for (const RandomId& id : map.predecessors) append_id(id, out);
  return out;
}

std::optional<ShardMap> decode_shard_map(std::string_view bytes) {
  FieldReader fields(bytes);
  ShardMap map{fields.id(), fields.number<uint16_t>(),
               ShardStage{fields.number(static_cast<uint8_t>(ShardStage::kLost))}, fields.id()};
  // Shards that are added at the same time, through different ones, can pass kMaxShards.
  for (size_t left = fields.number(kMaxShards * kMaxShards); left > 0 && fields.ok(); --left) {
    Shard shard = read_shard(fields);
    fields.require(!map.index_of(shard.id).has_value());
    map.shards.push_back(std::move(shard));
  }
  fields.require(map.self < map.shards.size());
  map.ranges.clear();
  for (size_t first = 0; first < kHashSlots && fields.ok();
       first = map.ranges.back().slots.last + 1) {
    map.ranges.push_back({{first, first + fields.number(kHashSlots - 1 - first)},
                          {fields.number<uint16_t>(), fields.number()}});
    fields.require(map.ranges.back().owner.shard < map.shards.size());
  }
  read_moves(fields, map);
  map.drained = !fields.rest().empty() && fields.number() != 0;
  for (size_t left = fields.rest().empty() ? 0 : fields.number(kMaxPredecessors); left > 0; --left)
    map.predecessors.push_back(fields.id());
  // A later version may append fields.
  return fields.ok() && moves_are_sound(map) ? std::optional(std::move(map)) : std::nullopt;
}

}  // namespace kvorum::storage
