// The leader's changes of the map, and the status that it may show to others. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "server/shards/exchange/shard_messages.h"
#include "server/shards/state/shard_state.h"

namespace kvorum::server {

class MapKeeper {
 public:
  // The caller owns `revision` (storage::Shard): a MapKeeper can be recreated within one term.
  MapKeeper(const ShardContext& context, ShardState& state, uint64_t& revision)
      : context_(context), state_(state), revision_(revision) {}

  // True if status() has news for the other shards.
  bool tick();
  // Has only a durable map. Null until the first record of this leader is durable.
  [[nodiscard]] const shard_link::Status* status() const {
    return status_.has_value() ? &*status_ : nullptr;
  }
  // status() has all changes from before the last tick.
  [[nodiscard]] bool settled() const { return status_.has_value() && !awaited_.has_value(); }

  [[nodiscard]] bool may_change() const;
  // --- Each makes at most one record. REQUIRES: may_change().
  void merge_status(const shard_link::Status& theirs, bool may_finish_move);
  // nullopt: the offer was made for an earlier state of this cluster.
  [[nodiscard]] std::optional<shard_link::Answer> answer_offer(const shard_link::Offer& offer);
  // Lists a shard without slots, or takes its removal back. REQUIRES: this cluster has a map.
  void add_shard(const storage::Shard& shard);
  // Logs what `edit` makes of the map. REQUIRES: this cluster has one.
  void change(absl::FunctionRef<void(storage::ShardMap&)> edit);
  // Updates the addresses of this shard in its own map. REQUIRES: there is a map.
  void store_own_addresses();

 private:
  [[nodiscard]] storage::Shard describe_cluster() const;
  [[nodiscard]] bool has_address_of_shard(const storage::ShardMap& theirs) const;
  void log_map(storage::ShardMap map);

  const ShardContext& context_;
  ShardState& state_;
  uint64_t& revision_;
  std::optional<shard_link::Status> status_;
  std::optional<uint64_t> seen_changes_;  // ShardState::changes()
  std::optional<storage::Lsn> awaited_;   // the map is durable once the log up to there is
};

}  // namespace kvorum::server
