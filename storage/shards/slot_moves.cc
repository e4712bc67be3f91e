#include "storage/shards/slot_moves.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text.h"

namespace kvorum::storage {

namespace {

constexpr std::ptrdiff_t kRememberedMoves = 16;

const ShardId& id_of(const ShardMap& map) { return map.shards[map.self].id; }

bool is_in_state(const Move* move, MoveState state) {
  return move != nullptr && move->state == state;
}

Move& change_current_move(uint64_t now_s, ShardMap& map) {
  const auto move = std::ranges::find_if_not(map.moves, &Move::finished);
  CHECK(move != map.moves.end());
  move->updated_s = now_s;
  return *move;
}

uint64_t highest_epoch(const SlotSet& slots, const ShardMap& map) {
  const std::vector<SlotOwner> owners = map.owners();
  uint64_t epoch = 0;
  for (size_t slot = 0; slot < kHashSlots; ++slot) {
    if (slots[slot]) epoch = std::max(epoch, owners[slot].epoch);
  }
  return epoch;
}

void assign_slots(const SlotSet& slots, SlotOwner owner, ShardMap& map) {
  std::vector<SlotOwner> owners = map.owners();
  for (size_t slot = 0; slot < kHashSlots; ++slot) {
    if (slots[slot]) owners[slot] = owner;
  }
  map.set_owners(owners);
}

void follow_sender(const ShardMap& sender, ShardMap& map) {
  if (!map.arrival.has_value() || map.shards[map.arrival->sender].id != id_of(sender)) return;
  const Arrival& arrival = *map.arrival;
  if (sender.attempt < arrival.attempt) return;
  const Move* const move = sender.attempt == arrival.attempt ? sender.current_move() : nullptr;
  if (is_in_state(move, MoveState::kCopying)) return;
  // A released move stays current until this shard has claimed its slots. So all else is a failure.
  if (is_in_state(move, MoveState::kReleased)) {
    assign_slots(arrival.slots, {map.self, move->epoch}, map);
    map.drained = false;
  }
  map.arrival.reset();
}

void follow_receiver(const ShardMap& receiver, uint64_t now_s, ShardMap& map) {
  const Move* const move = map.current_move();
  if (!is_in_state(move, MoveState::kReleased) || map.shards[move->receiver].id != id_of(receiver))
    return;
  // It may have passed the slots on since, but it knows such an epoch only if it has had them.
  if (highest_epoch(move->slots, receiver) >= move->epoch)
    change_current_move(now_s, map).state = MoveState::kSuccess;
}

}  // namespace

std::string queue_move(const SlotSet& slots, uint16_t receiver, uint64_t now_s, ShardMap& map) {
  CHECK(slots.any() && receiver < map.shards.size());
  for (const Move& each : map.moves) {
    if (each.finished() || (each.slots & slots).none()) continue;
    if (each.slots == slots && each.receiver == receiver) return {};
    return base::concat("I am already migrating slot ", ranges_of(each.slots & slots).front().first,
                        ".");
  }
  if ((slots & ~map.slots_of(map.self)).any()) return "Slots are not served by this node.";
  if (receiver == map.self) return "Target node can not be this node.";
  if (map.shards[receiver].removed()) return "the receiver was removed: see SHARD ADD";
  std::ptrdiff_t finished = std::ranges::count_if(map.moves, &Move::finished);
  if (std::cmp_greater_equal(std::ssize(map.moves) - finished, kMaxQueuedMoves))
    return base::concat("a shard queues at most ", kMaxQueuedMoves, " moves");
  const uint64_t number = map.moves.empty() ? 1 : map.moves.back().number + 1;
  // valkey-cli finds its move by the slots, so an earlier one with the same slots goes. So does a
  // failure that this move makes up for, or it would stay in SHARD LIST and raise an alert.
  std::erase_if(map.moves, [&](const Move& each) {
    const bool retried = each.state == MoveState::kFailed && (each.slots & slots).any();
    return each.finished() && (finished-- > kRememberedMoves || each.slots == slots || retried);
  });
  map.moves.push_back({.number = number,
                       .receiver = receiver,
                       .slots = slots,
                       .created_s = now_s,
                       .updated_s = now_s});
  return {};
}

void begin_attempt(uint64_t now_s, ShardMap& map) {
  Move& move = change_current_move(now_s, map);
  CHECK(move.state == MoveState::kQueued);
  move.state = MoveState::kCopying;
  ++map.attempt;
}

void fail_attempt(const MoveFailure& failure, uint64_t now_s, ShardMap& map) {
  Move& move = change_current_move(now_s, map);
  CHECK(move.state != MoveState::kReleased);
  // Not a move of CLUSTER MIGRATESLOTS: valkey-cli finds that by its slots.
  if (failure.half_may_fit && move.insists && move.slots.count() > 1 &&
      map.moves.size() < kMaxQueuedMoves) {
    move.state = MoveState::kQueued;
    Move rest = move;
    rest.number = map.moves.back().number + 1;
    for (size_t slot = 0, left = move.slots.count() / 2; left > 0; rest.slots.reset(slot++))
      left -= rest.slots[slot] ? 1 : 0;
    move.slots &= ~rest.slots;
    return map.moves.push_back(std::move(rest));
  }
  const bool gives_up = (++move.failures >= kMaxMoveFailures && !move.insists) || failure.is_final;
  move.state = gives_up ? MoveState::kFailed : MoveState::kQueued;
  move.message = failure.reason;
  if (gives_up) map.drained = false;
}

size_t cancel_moves(uint64_t now_s, ShardMap& map) {
  size_t cancelled = 0;
  for (Move& move : map.moves) {
    if (move.state >= MoveState::kReleased) continue;
    move.state = MoveState::kCancelled;
    move.updated_s = now_s;
    map.drained = false;
    ++cancelled;
  }
  return cancelled;
}

bool is_ready_for(const ShardMap& sender, const ShardMap& receiver) {
  const std::optional<Arrival>& arrival = receiver.arrival;
  return arrival.has_value() && receiver.shards[arrival->sender].id == id_of(sender) &&
         offered_slots(sender, arrival->attempt, receiver) == arrival->slots;
}

void release_slots(const ShardMap& receiver, uint64_t now_s, ShardMap& map) {
  CHECK(is_ready_for(map, receiver));
  Move& move = change_current_move(now_s, map);
  move.state = MoveState::kReleased;
  move.message.clear();
  move.epoch = highest_epoch(move.slots, map) + 1;
  assign_slots(move.slots, {move.receiver, move.epoch}, map);
  map.hides_keys = true;
}

SlotSet offered_slots(const ShardMap& sender, uint64_t attempt, const ShardMap& receiver) {
  const Move* const move = sender.current_move();
  const bool offers = sender.serves_with_others() && receiver.serves_with_others() &&
                      sender.deployment == receiver.deployment && sender.attempt == attempt &&
                      is_in_state(move, MoveState::kCopying) &&
                      sender.shards[move->receiver].id == id_of(receiver);
  return offers ? move->slots : SlotSet();
}

bool may_receive(const SlotSet& slots, const ShardMap& map) {
  return !map.arrival.has_value() && (slots & kept_slots(map)).none();
}

void follow_moves(const ShardMap& theirs, uint64_t now_s, ShardMap& map, bool may_finish) {
  CHECK(theirs.deployment == map.deployment);
  if (map.shards[map.self].removed()) map.drained = false;  // if it returns, then as a new one
  follow_sender(theirs, map);
  if (may_finish) follow_receiver(theirs, now_s, map);
  for (Move& move : map.moves) {
    if (move.state >= MoveState::kReleased || !map.shards[move.receiver].removed()) continue;
    move.state = MoveState::kFailed;
    move.message = "the receiver was removed";
    move.updated_s = now_s;
  }
}

const Move* released_move(const ShardMap& map) {
  return is_in_state(map.current_move(), MoveState::kReleased) ? map.current_move() : nullptr;
}

bool knows_release(const Move& released, const ShardMap& map) {
  const size_t slot = released.slots._Find_first();
  const auto is_before = [slot](const OwnedRange& range) { return range.slots.last < slot; };
  return std::ranges::partition_point(map.ranges, is_before)->owner.epoch >= released.epoch;
}

bool takes_part_in_move(uint16_t shard, const ShardMap& map) {
  const auto receives = [shard](const Move& move) {
    return !move.finished() && move.receiver == shard;
  };
  return std::ranges::any_of(map.moves, receives) ||
         (map.arrival.has_value() && map.arrival->sender == shard);
}

SlotSet kept_slots(const ShardMap& map) {
  SlotSet slots = map.slots_of(map.self);
  if (const Move* const move = map.current_move()) slots |= move->slots;
  if (map.arrival.has_value()) slots |= map.arrival->slots;
  return slots;
}

bool has_left(const ShardMap& map) {
  return map.shards[map.self].removed() && kept_slots(map).none();
}

}  // namespace kvorum::storage
