// What a shard's log says about its deployment (docs/internals/shard-protocol.md). Only its own
// slots are certain; the rest serves to redirect clients. Plain values, any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "storage/disk/types.h"
#include "storage/regions/fields.h"
#include "storage/shards/slot_set.h"

namespace kvorum::storage {

// In the system database.
inline constexpr std::string_view kShardMapKey = "shards";
// Exists from the restore of a backup without a map, with shard-secret, until there is a map.
inline constexpr std::string_view kEarlyBackupKey = "shards-early-backup";
inline constexpr size_t kMaxShards = 128;
inline constexpr size_t kMaxPredecessors = 32;

using ShardId = RandomId;  // the incarnation of its cluster

struct ShardMember {
  NodeId id{0};
  std::string address = {};
  bool voter = true;
  bool up = true;  // as its leader sees it
  bool operator==(const ShardMember&) const = default;
};

// A cluster, as its leader has described it.
struct Shard {
  [[nodiscard]] const std::string& leader_address() const { return members.front().address; }
  [[nodiscard]] bool has_member_at(std::string_view address) const;
  [[nodiscard]] bool removed() const { return removals % 2 == 1; }
  bool operator==(const Shard&) const = default;

  ShardId id{};
  // Of two descriptions the one with the higher term wins, and then the higher revision.
  Term term{0};
  uint64_t revision = 0;
  std::vector<ShardMember> members = {};  // never empty; the leader comes first
  // It is known to have stored the map. If it lacks the map later, it has lost data.
  bool joined = false;
  // SHARD REMOVE makes it odd, and SHARD ADD even again. The higher number wins.
  uint32_t removals = 0;
};

struct SlotOwner {
  uint16_t shard = 0;  // its index in ShardMap::shards
  uint64_t epoch = 1;  // rises when the slot moves
  bool operator==(const SlotOwner&) const = default;
};

struct OwnedRange {
  SlotRange slots;
  SlotOwner owner;
  bool operator==(const OwnedRange&) const = default;
};

enum class ShardStage : uint8_t {
  kServing = 0,
  kDetached = 1,  // serves its slots, but dials no shard and merges no status
  // Stopped: it serves no keys.
  kRestored = 2,    // from a backup; never stored, but concluded from the cluster's identity
  kSuperseded = 3,  // another shard has one of its slots: by a higher epoch, or as a replacement
  kLost = 4,        // it has a shard's address, but not its data
};

enum class MoveState : uint8_t {
  kQueued = 0,
  kCopying = 1,
  kReleased = 2,  // the slots are the receiver's, which may not know that yet
  kSuccess = 3,
  kFailed = 4,
  kCancelled = 5,
};

// Slots that this shard sends to another one. slot_moves.h has the rules.
struct Move {
  [[nodiscard]] bool finished() const { return state > MoveState::kReleased; }
  bool operator==(const Move&) const = default;

  uint64_t number = 0;    // rises with each move of this shard
  uint16_t receiver = 0;  // index in ShardMap::shards
  SlotSet slots = {};
  MoveState state = MoveState::kQueued;
  uint64_t epoch = 0;  // that the release has given the slots
  uint32_t failures = 0;
  std::string message = {};               // the reason of the last failure
  uint64_t created_s = 0, updated_s = 0;  // Unix times
  bool insists = false;                   // it is tried again any number of times
};

// This shard has stored all keys of another one's slots, and waits for that shard's decision.
struct Arrival {
  uint16_t sender = 0;   // index in ShardMap::shards
  uint64_t attempt = 0;  // the sender's
  SlotSet slots = {};
  bool operator==(const Arrival&) const = default;
};

struct ShardMap {
  [[nodiscard]] bool stopped() const { return stage > ShardStage::kDetached; }
  [[nodiscard]] bool serves_with_others() const {
    return stage == ShardStage::kServing && shards.size() > 1;
  }
  [[nodiscard]] std::optional<uint16_t> index_of(const ShardId& id) const;
  [[nodiscard]] SlotSet slots_of(uint16_t shard) const;
  [[nodiscard]] const Shard& owner_of(size_t slot) const;
  // True for another shard that is marked as removed, owns no slots, and has none in transit with
  // this one.
  [[nodiscard]] bool is_gone(const Shard& shard) const;
  // One owner for each slot.
  [[nodiscard]] std::vector<SlotOwner> owners() const;
  void set_owners(std::span<const SlotOwner> owners);
  // The first move that is not finished, or null. Later ones are queued, cancelled or failed.
  [[nodiscard]] const Move* current_move() const;
  bool operator==(const ShardMap&) const = default;

  RandomId deployment{};
  uint16_t self = 0;  // index in `shards`
  ShardStage stage = ShardStage::kServing;
  // The data directory of a shard with one member; otherwise zeros. A standalone node's backup has
  // the same incarnation as the node, so only this tells them apart.
  RandomId only_instance{};
  std::vector<Shard> shards = {};  // each id once; the order differs between shards
  std::vector<OwnedRange> ranges = {{{0, kHashSlots - 1}, {}}};  // ascending, without a gap
  // A move that is not released has only slots of this shard, and shares none with another such.
  std::vector<Move> moves = {};         // the oldest first
  uint64_t attempt = 0;                 // rises each time that a move begins to copy
  std::optional<Arrival> arrival = {};  // has no slot of this shard
  bool hides_keys = false;              // it may have keys outside its slots
  bool drained = false;                 // plans give it no slots
  // The deployments in which this shard had slots before SHARD DETACH and CREATE; the oldest first.
  std::vector<RandomId> predecessors = {};
};

// Zeros without a map.
[[nodiscard]] inline RandomId deployment_of(const std::optional<ShardMap>& map) {
  return map.has_value() ? map->deployment : RandomId();
}

// Adds what another shard's map says of its own slots, and of the members of all shards. The result
// does not depend on the order of such calls, or on repetitions. It never changes which slots `map`
// owns itself. REQUIRES: both are of one deployment, and of different shards.
void merge_shard_map(const ShardMap& theirs, ShardMap& map);

// True if a shard of `own`'s deployment has gone on to a later one, in which other nodes have the
// slots of `own`. Both maps must describe their own shard's current members.
[[nodiscard]] bool is_replaced(const ShardMap& own, const ShardMap& theirs);

// The slots for which `newer` has a higher epoch.
[[nodiscard]] SlotSet moved_since(const ShardMap& older, const ShardMap& newer);

void append_slots(const SlotSet& slots, std::string& out);
[[nodiscard]] SlotSet read_slots(FieldReader& fields);  // at least one
void append_shard(const Shard& shard, std::string& out);
[[nodiscard]] Shard read_shard(FieldReader& fields);
[[nodiscard]] std::string encode(const ShardMap& map);
// nullopt: malformed, or an invariant above does not hold.
[[nodiscard]] std::optional<ShardMap> decode_shard_map(std::string_view bytes);

}  // namespace kvorum::storage
