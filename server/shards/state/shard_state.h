// The map as this node's keyspace has it, and what follows from it. Keeps ShardStatus current.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "server/engine/persistence/early_backup_note.h"
#include "server/shards/state/shard_context.h"
#include "storage/shards/shard_map.h"

namespace kvorum::server {

class ShardState {
 public:
  explicit ShardState(const ShardContext& context)
      : context_(context), early_backup_(context.task, storage::kEarlyBackupKey) {}

  // Call it when the keyspace, the members or the options may have changed.
  void refresh();
  // Puts the map into the open record; nullopt removes it. REQUIRES: this node leads.
  void store(const std::optional<storage::ShardMap>& map);

  // Null: this cluster is not a shard.
  [[nodiscard]] const storage::ShardMap* map() const { return map_.has_value() ? &*map_ : nullptr; }
  // Rises with each change of map().
  [[nodiscard]] uint64_t changes() const { return context_.status.changes; }
  // The slots that have left this shard since the last call, even if they have come back.
  [[nodiscard]] storage::SlotSet take_departed() { return std::exchange(departed_, {}); }
  [[nodiscard]] bool owns(size_t slot) const { return own_slots_[slot]; }
  // True if it was restored with shard-secret, from a backup that has no map. Other shards may own
  // most slots by now.
  [[nodiscard]] bool is_early_backup() const;
  // See EarlyBackupNote::tick.
  void note_early_backup();
  // The error for all commands on keys; empty: keys are served.
  [[nodiscard]] std::string_view key_refusal() const;

  // --- REQUIRES: the cluster has started.
  // The value that ShardMap::only_instance should have.
  [[nodiscard]] storage::RandomId only_instance() const;
  // Where clients reach the member; empty for a standalone node that never had the option peers.
  [[nodiscard]] std::string address_of(const replication::Member& member) const;
  // Why this cluster cannot be a shard, or one `of_several`; empty: it can.
  [[nodiscard]] std::string obstacle(bool of_several) const;
  // The slots in which it has keys.
  [[nodiscard]] storage::SlotSet occupied_slots() const;

 private:
  [[nodiscard]] bool is_restored(const storage::ShardMap& map) const;
  void replace_map(std::optional<storage::ShardMap> map);

  const ShardContext& context_;
  EarlyBackupNote early_backup_;
  std::optional<storage::ShardMap> map_;
  storage::Stamp stamp_;  // of the entry that map_ was decoded from; a record stores at most one
  storage::ShardStage stored_stage_ = storage::ShardStage::kServing;
  storage::SlotSet own_slots_;
  storage::SlotSet departed_;
  int64_t ready_since_us_ = 0;     // when this node applied ShardMap::arrival
  int64_t released_since_us_ = 0;  // and when the release of the current move
};

}  // namespace kvorum::server
