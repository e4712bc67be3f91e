// How a move changes the maps of its sender and its receiver (docs/internals/slot-moves.md). The
// caller logs each change, and shows another shard only a map that is durable. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "storage/shards/shard_map.h"

namespace kvorum::storage {

inline constexpr size_t kMaxQueuedMoves = 256;
inline constexpr uint32_t kMaxMoveFailures = 5;

struct MoveFailure {
  std::string reason;
  bool is_final = false;      // another attempt would fail too
  bool half_may_fit = false;  // a move of half the slots may succeed
};

// --- The sender. `now_s`: the Unix time, for operators.
// Returns why the move is not possible, or else nothing. A move that is queued already stays as it
// is. REQUIRES: slots.any().
[[nodiscard]] std::string queue_move(const SlotSet& slots, uint16_t receiver, uint64_t now_s,
                                     ShardMap& map);
// REQUIRES: the current move is queued.
void begin_attempt(uint64_t now_s, ShardMap& map);
// Queues the current move again, whole or as two halves, or gives it up. REQUIRES: it is not
// released.
void fail_attempt(const MoveFailure& failure, uint64_t now_s, ShardMap& map);
// Returns how many moves were not released yet.
size_t cancel_moves(uint64_t now_s, ShardMap& map);
// True if the receiver has all keys of the sender's newest attempt.
[[nodiscard]] bool is_ready_for(const ShardMap& sender, const ShardMap& receiver);
// REQUIRES: is_ready_for(), and no key of the slots has changed since the copy ended.
void release_slots(const ShardMap& receiver, uint64_t now_s, ShardMap& map);

// --- The receiver.
// The slots that this attempt copies to `receiver`; none if the attempt is not under way.
[[nodiscard]] SlotSet offered_slots(const ShardMap& sender, uint64_t attempt,
                                    const ShardMap& receiver);
// False while it waits for another sender, or is not done with these slots itself.
[[nodiscard]] bool may_receive(const SlotSet& slots, const ShardMap& map);

// --- Both.
// Takes or drops an arrival, and finishes a released move, if `theirs` shows how it has ended. That
// map may be old, or come twice. Also gives up moves to a removed shard. REQUIRES: both are of one
// deployment.
void follow_moves(const ShardMap& theirs, uint64_t now_s, ShardMap& map, bool may_finish = true);
// The current move if it is released, or null.
[[nodiscard]] const Move* released_move(const ShardMap& map);
// True if `map` has the owner that this move has given its slots, or a later one.
[[nodiscard]] bool knows_release(const Move& released, const ShardMap& map);
// True if `map` has an unfinished move from or to this other shard.
[[nodiscard]] bool takes_part_in_move(uint16_t shard, const ShardMap& map);
// The slots whose keys must stay: its own, and those between two owners.
[[nodiscard]] SlotSet kept_slots(const ShardMap& map);
// True if this shard was removed, and has no slots, not even in transit.
[[nodiscard]] bool has_left(const ShardMap& map);

}  // namespace kvorum::storage
