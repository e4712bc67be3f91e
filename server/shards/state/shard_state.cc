#include "server/shards/state/shard_state.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "server/engine/host/next_start.h"
#include "server/engine/log/disk_writer.h"
#include "server/engine/options/cluster_options.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/links/plain_links.h"
#include "storage/disk/cluster_version.h"
#include "storage/keyspace/indexes_key.h"
#include "storage/keyspace/table.h"
#include "storage/shards/slot_moves.h"

namespace kvorum::server {

using storage::ShardMap;
using storage::ShardStage;

void ShardState::refresh() {
  const TaskContext& task = context_.task;
  // While the node loads, the keyspace belongs to the loader.
  const storage::Entry* const entry =
      task.log.started() ? task.keyspace().find(storage::kSystemDatabase, storage::kShardMapKey)
                         : nullptr;
  const storage::Stamp stamp = entry == nullptr ? storage::Stamp() : entry->stamp();
  if (std::exchange(stamp_, stamp) != stamp) {
    replace_map(entry == nullptr ? std::nullopt : storage::decode_shard_map(entry->string()));
    CHECK(map_.has_value() == (entry != nullptr)) << "the stored map of shards breaks an invariant";
  }
  if (task.log.started() && (map_.has_value() || task.options.shard_secret.empty()))
    early_backup_.ignore_own_start();
  ShardStatus& status = context_.status;
  status.has_map = map_.has_value();
  status.visible = map_.has_value() && map_->hides_keys ? &own_slots_ : nullptr;
  status.awaits_slots =
      map_.has_value() && map_->arrival.has_value() &&
      task.clock.patience_us() - ready_since_us_ < 1000 * task.options.write_timeout_ms;
  status.spreads_move =
      map_.has_value() && released_move(*map_) != nullptr &&
      task.clock.patience_us() - released_since_us_ < 1000 * task.options.shard_pause_ms;
  if (!map_.has_value()) {
    status.alone_or_stopped = !task.options.shard_secret.empty();
    status.checks_slots = !key_refusal().empty();
    return;
  }
  const ShardStage stage = is_restored(*map_) ? ShardStage::kRestored : stored_stage_;
  if (std::exchange(map_->stage, stage) != stage) ++status.changes;
  status.checks_slots = map_->shards.size() > 1 || map_->stopped();
  status.alone_or_stopped = map_->shards.size() == 1 || map_->stopped();
}

void ShardState::replace_map(std::optional<ShardMap> map) {
  ++context_.status.changes;
  // Without a map it has served all slots.
  const ShardMap before = std::exchange(map_, std::move(map)).value_or(ShardMap());
  if (!map_.has_value()) return;
  own_slots_ = map_->slots_of(map_->self);
  stored_stage_ = map_->stage;
  if (map_->arrival != before.arrival) ready_since_us_ = context_.task.clock.patience_us();
  if (released_move(before) == nullptr || before.attempt != map_->attempt)
    released_since_us_ = context_.task.clock.patience_us();
  departed_ |= before.slots_of(before.self) & (~own_slots_ | moved_since(before, *map_));
}

bool ShardState::is_restored(const ShardMap& map) const {
  const storage::Identity& identity = context_.task.log.disk().identity();
  if (map.shards[map.self].id != identity.incarnation) return true;
  if (map.only_instance == storage::RandomId() || map.only_instance == identity.instance)
    return false;
  // The shard may just have grown.
  return !context_.cluster.started() ||
         std::ranges::count(context_.cluster.membership().members, map.only_instance,
                            &replication::Member::instance) == 0;
}

void ShardState::store(const std::optional<ShardMap>& map) {
  CHECK(!map.has_value() || map->stage != ShardStage::kRestored);
  context_.task.changes.set_system_key(storage::kShardMapKey, map.has_value() ? encode(*map) : "");
  early_backup_.remove();
  refresh();
}

bool ShardState::is_early_backup() const {
  const TaskContext& task = context_.task;
  if (map_.has_value() || task.options.shard_secret.empty() || !task.log.started()) return false;
  return early_backup_.was_restored();
}

void ShardState::note_early_backup() {
  const TaskContext& task = context_.task;
  if (task.log.started()) early_backup_.tick(is_early_backup(), !task.options.shard_secret.empty());
}

std::string_view ShardState::key_refusal() const {
  if (!map_.has_value()) {
    const TaskContext& task = context_.task;
    const bool has_secret = !task.options.shard_secret.empty();
    if (has_secret && !task.log.started()) return "LOADING This node does not know its slots yet";
    if (is_early_backup() && !task.features.migration.follows_source()) {
      return "CLUSTERDOWN This cluster has shard-secret, and was restored from a backup in which "
             "it is not a shard yet: send SHARD CREATE, or remove shard-secret if it has no shards";
    }
    // It may be a wiped shard, and would take writes for every slot.
    // A witness cannot tell, and leaves that to the leader.
    const bool waits =
        has_secret && task.options.role().holds_data && task.keyspace().keys_of_clients() == 0 &&
        !task.cluster->storage().keyspace_dropped() && !task.features.migration.follows_source();
    return waits ? "CLUSTERDOWN This cluster has shard-secret, and is not a shard yet: see SHARD "
                   "CREATE and SHARD ADD"
                 : "";
  }
  switch (map_->stage) {
    case ShardStage::kServing:
    case ShardStage::kDetached:
      break;
    case ShardStage::kRestored:
      return "CLUSTERDOWN This shard was restored from a backup, and serves no keys until SHARD "
             "CREATE";
    case ShardStage::kSuperseded:
      return "CLUSTERDOWN This shard has old data or is a copy: another one owns its slots now";
    case ShardStage::kLost:
      return "CLUSTERDOWN This cluster has the address of a shard, but not its data. To replace "
             "that shard, send SHARD DETACH to the other shards, then list all shards in SHARD "
             "CREATE";
  }
  return {};
}

storage::RandomId ShardState::only_instance() const {
  const bool alone = context_.cluster.membership().members.size() == 1;
  return alone ? context_.task.log.disk().identity().instance : storage::RandomId();
}

std::string ShardState::address_of(const replication::Member& member) const {
  if (!member.address.empty()) return member.address;
  for (const std::string& text : context_.task.options.peers) {
    if (const auto peer = parse_peer(text); peer.ok() && peer->id == member.id)
      return peer->address;
  }
  if (!map_.has_value()) return {};
  // `peers` may have come from CONFIG SET, and been lost at a restart.
  const storage::ShardMember& as_it_joined = map_->shards[map_->self].members.front();
  return as_it_joined.id == member.id ? as_it_joined.address : "";
}

std::string ShardState::obstacle(bool of_several) const {
  const TaskContext& task = context_.task;
  const replication::Membership& membership = context_.cluster.membership();
  // These three write keys without asking who owns their slots.
  if (task.regions().active) return "it is a region";
  if (task.features.migration.follows_source())
    return "it follows a source: end that by REPLICAOF NO ONE";
  if (membership.divergence == replication::Divergence::kMerge) return "it has divergence merge";
  if (!of_several) return {};
  if (storage::find_index_definitions(task.keyspace()) != nullptr &&
      context_.cluster.version() < storage::kSearchOptionsVersion)
    return "it has search indexes, for which shards need a newer format: see MEMBER UPGRADE";
  if (task.options.shard_secret.empty()) return "it has no shard-secret";
  if (!map_.has_value() || map_->shards.size() == 1) {
    if (std::string why = why_links_need_tls(kShardLinks, context_.option_table); !why.empty())
      return why;
  }
  if (address_of(membership.members.front()).empty())
    return "it needs its own address in the option peers";
  for (const int database : task.keyspace().databases()) {
    if (database != 0 && task.keyspace().size(database) > 0)
      return base::concat("its database ", database, " has keys, and shards have only database 0");
  }
  return why_next_start_forgets(task.host, [](const Options& saved) -> std::string {
    return saved.shard_secret.empty() ? "shard-secret" : "";
  });
}

storage::SlotSet ShardState::occupied_slots() const {
  const storage::Table::KeysBySlot& keys = context_.task.keyspace().table(0)->keys_by_slot();
  storage::SlotSet occupied;
  for (size_t slot = 0; slot < keys.size(); ++slot) occupied[slot] = keys[slot] != 0;
  return occupied;
}

}  // namespace kvorum::server
