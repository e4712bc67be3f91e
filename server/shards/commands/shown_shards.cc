#include "server/shards/commands/shown_shards.h"

#include <algorithm>

#include "server/cluster/commands/follower_view.h"
#include "server/cluster/commands/shown_members.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/arguments.h"
#include "server/engine/options/tls_options.h"
#include "server/engine/session/session_token.h"
#include "server/shards/commands/handlers.h"
#include "server/shards/core/shards.h"

namespace kvorum::server {

namespace {

// During an election a data node calls itself the master: clients give up on slots that have none,
// and it can hold their commands until there is a new leader. A witness names a data node for that.
storage::NodeId shown_master(const Cluster& cluster) {
  if (const replication::Member* stand_in = cluster.leader_watch().stand_in()) return stand_in->id;
  if (cluster.membership().find(cluster.leader()) != nullptr) return cluster.leader();
  const std::vector<storage::NodeId> voters = cluster.replica().data_voters(cluster.membership());
  if (!cluster.is_witness() || voters.empty()) return cluster.identity().node;
  return std::ranges::max(voters, {}, [&](auto id) { return cluster.ready_link(id) != nullptr; });
}

ShownNode show_own_member(CommandContext& context, const replication::Member& member) {
  Node& node = context.node;
  const Cluster& cluster = cluster_of(node);
  ShownNode shown{member_name(node, member.id),
                  address_of(shards_of(node).state().address_of(member))};
  // A standalone node has not been told its address.
  if (cluster.membership().members.size() == 1 && node.options().values().peers.empty()) {
    shown.address = {address_of(context.session.connection.local_address).host,
                     static_cast<uint16_t>(main_port(node.options().values()))};
  }
  shown.myself = member.id == cluster.identity().node;
  shown.master = member.id == shown_master(cluster);
  shown.reachable = (shown.myself && cluster.leader_watch().stand_in() == nullptr) ||
                    shown.master || cluster.ready_link(member.id) != nullptr;
  if (shown.myself) shown.offset = node.log().applied().lsn;
  for (const FollowerView& follower : followers_of(node)) {
    if (follower.id != member.id) continue;
    shown.reachable &= follower.connected;
    shown.offset = follower.durable_lsn;
  }
  return shown;
}

// One that cannot be reached stays listed with its last leader: clients refuse slots without one.
ShownShard show_other_shard(Node& node, const storage::Shard& shard) {
  ShownShard shown{replication_id_of(shard.id), epoch_for_clients(node, shard.term), {}};
  for (const storage::ShardMember& member : shard.members) {
    const bool master = shown.nodes.empty();
    shown.nodes.push_back({.name = member_name(shown.name, member.id),
                           .address = address_of(member.address),
                           .master = master,
                           .reachable = master || member.up});
  }
  return shown;
}

}  // namespace

bool emulates_redis_cluster(CommandContext& context) {
  return context.node.appears_as_redis_cluster() ||
         fail_with(context, "ERR This instance has cluster support disabled");
}

uint64_t epoch_for_clients(Node& node, storage::Term term) {
  uint64_t epoch = term.value();
  if (const storage::ShardMap* const map = shards_of(node).state().map()) {
    for (const auto& [slots, owner] : map->ranges)
      epoch += (owner.epoch - 1) * (slots.last - slots.first + 1);
  }
  return epoch;
}

std::vector<ShownShard> shown_shards(CommandContext& context) {
  const Cluster& cluster = cluster_of(context.node);
  ShownShard own{context.node.replication_id(), epoch_for_clients(context.node, cluster.term()),
                 ~storage::SlotSet()};
  for (const replication::Member& member : cluster.membership().members) {
    if (cluster.is_witness(member.id)) continue;
    const ShownNode shown = show_own_member(context, member);
    own.nodes.insert(shown.master ? own.nodes.begin() : own.nodes.end(), shown);
  }
  if (cluster.removed() || own.nodes.empty() || !own.nodes.front().master) {
    context.reply.error("CLUSTERDOWN This node is no member of the cluster: ask another one");
    return {};
  }
  const storage::ShardMap* const map = shards_of(context.node).state().map();
  if (map == nullptr) return {own};
  std::vector<ShownShard> all;
  for (const storage::Shard& shard : map->shards) {
    const auto index = static_cast<uint16_t>(all.size());
    all.push_back(index == map->self
                      ? own
                      : show_other_shard(context.node, shards_of(context.node).newest(shard)));
    all.back().gone = map->is_gone(shard);
    all.back().slots = map->slots_of(index);
  }
  return all;
}

}  // namespace kvorum::server
