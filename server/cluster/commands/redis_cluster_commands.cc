// CLUSTER and its companions, for clients of Redis Cluster: the members appear as one shard that
// owns all slots. docs/reference/commands.md, Cluster.
#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_format.h"
#include "base/text.h"
#include "server/cluster/commands/follower_view.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/commands/hash_slot.h"
#include "server/cluster/commands/shown_members.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/node.h"
#include "server/engine/options/tls_options.h"
#include "server/engine/stats/info_lines.h"

namespace kvorum::server {
namespace {

struct ShardNode {
  std::string name;
  HostAndPort address;
  bool master = false, myself = false, reachable = false;
  storage::Lsn offset{0};  // 0: not known here
};

// False if it has replied with an error.
bool emulates_redis_cluster(CommandContext& context) {
  if (context.node.options().values().emulate_redis_cluster) return true;
  context.reply.error("ERR This instance has cluster support disabled");
  return false;
}

ShardNode shard_node_of(Node& node, const replication::Member& member) {
  Cluster& cluster = cluster_of(node);
  ShardNode shown{member_name(node, member.id), address_of(member.address)};
  shown.myself = member.id == cluster.identity().node;
  // Without a leader this node calls itself the master: clients give up on slots that have none,
  // and this node can hold their commands until there is a new leader.
  const bool has_leader = cluster.membership().find(cluster.leader()) != nullptr;
  shown.master = has_leader ? member.id == cluster.leader() : shown.myself;
  shown.reachable = shown.myself || shown.master || cluster.ready_link(member.id) != nullptr;
  if (shown.myself) shown.offset = node.log().applied().lsn;
  for (const FollowerView& follower : followers_of(node)) {
    if (follower.id != member.id) continue;
    shown.reachable &= follower.connected;
    shown.offset = follower.durable_lsn;
  }
  return shown;
}

// The master comes first. Empty if it has replied with an error.
std::vector<ShardNode> shard_nodes(CommandContext& context) {
  if (!emulates_redis_cluster(context)) return {};
  Node& node = context.node;
  std::vector<ShardNode> nodes;
  for (const replication::Member& member : cluster_of(node).membership().members) {
    const ShardNode shown = shard_node_of(node, member);
    nodes.insert(shown.master ? nodes.begin() : nodes.end(), shown);
  }
  if (cluster_of(node).removed() || nodes.empty() || !nodes.front().master) {
    context.reply.error("CLUSTERDOWN This node is no member of the cluster: ask another one");
    return {};
  }
  // A node alone has not been told its address.
  if (nodes.size() == 1 && node.options().values().peers.empty()) {
    nodes.front().address = {address_of(context.session.connection.local_address).host,
                             static_cast<uint16_t>(main_port(node.options().values()))};
  }
  return nodes;
}

void write_shard_node(resp::ReplyWriter& reply, const ShardNode& node) {
  reply.map(7);
  reply.bulk("id");
  reply.bulk(node.name);
  reply.bulk("port");
  reply.integer(node.address.port);
  reply.bulk("ip");
  reply.bulk(node.address.host);
  reply.bulk("endpoint");
  reply.bulk(node.address.host);
  reply.bulk("role");
  reply.bulk(node.master ? "master" : "replica");
  reply.bulk("replication-offset");
  reply.integer(static_cast<int64_t>(node.offset.value()));
  reply.bulk("health");
  reply.bulk(node.reachable ? "online" : "fail");
}

}  // namespace

// ASKING, READONLY, READWRITE
void cluster_hint_command(CommandContext& context) {
  if (emulates_redis_cluster(context)) context.reply.ok();
}

// CLUSTER INFO
void cluster_info_command(CommandContext& context) {
  if (!emulates_redis_cluster(context)) return;
  const Cluster& cluster = cluster_of(context.node);
  const bool served = !cluster.outage() && !cluster.removed();
  std::string text;
  InfoLines lines(text);
  lines.add("cluster_state", served ? "ok" : "fail");
  lines.add("cluster_slots_assigned", kHashSlots);
  lines.add("cluster_slots_ok", served ? kHashSlots : 0);
  lines.add("cluster_slots_pfail", 0);
  lines.add("cluster_slots_fail", served ? 0 : kHashSlots);
  lines.add("cluster_known_nodes", cluster.membership().members.size());
  lines.add("cluster_size", 1);
  lines.add("cluster_current_epoch", cluster.term().value());
  lines.add("cluster_my_epoch", cluster.term().value());
  lines.add("cluster_stats_messages_sent", 0);
  lines.add("cluster_stats_messages_received", 0);
  lines.add("total_cluster_links_buffer_limit_exceeded", 0);
  context.reply.verbatim("txt", text);
}

// CLUSTER KEYSLOT key
void cluster_keyslot_command(CommandContext& context) {
  if (emulates_redis_cluster(context)) context.reply.integer(hash_slot(context.arguments[2]));
}

// CLUSTER MYID
void cluster_myid_command(CommandContext& context) {
  if (!emulates_redis_cluster(context)) return;
  context.reply.bulk(member_name(context.node, cluster_of(context.node).identity().node));
}

// CLUSTER NODES
void cluster_nodes_command(CommandContext& context) {
  const std::vector<ShardNode> nodes = shard_nodes(context);
  if (nodes.empty()) return;
  std::string text;
  for (const ShardNode& node : nodes) {
    const std::string flags =
        base::concat(node.myself ? "myself," : "", node.master ? "master" : "slave",
                     node.reachable ? "" : ",fail");
    text += absl::StrFormat(
        "%s %s:%d@%d %s %s 0 0 %d %s", node.name, node.address.host, node.address.port,
        node.address.port, flags, node.master ? "-" : nodes.front().name,
        cluster_of(context.node).term().value(), node.reachable ? "connected" : "disconnected");
    if (node.master) text += base::concat(" 0-", kHashSlots - 1);
    text += '\n';
  }
  context.reply.verbatim("txt", text);
}

// CLUSTER RESET [HARD | SOFT]
void cluster_reset_command(CommandContext& context) {
  if (emulates_redis_cluster(context)) context.reply.error("ERR a node leaves by MEMBER REMOVE");
}

// CLUSTER SHARDS
void cluster_shards_command(CommandContext& context) {
  const std::vector<ShardNode> nodes = shard_nodes(context);
  if (nodes.empty()) return;
  resp::ReplyWriter& reply = context.reply;
  reply.array(1);
  reply.map(2);
  reply.bulk("slots");
  reply.array(2);
  reply.integer(0);
  reply.integer(kHashSlots - 1);
  reply.bulk("nodes");
  reply.array(nodes.size());
  for (const ShardNode& node : nodes) write_shard_node(reply, node);
}

// CLUSTER SLOTS
void cluster_slots_command(CommandContext& context) {
  std::vector<ShardNode> nodes = shard_nodes(context);
  if (nodes.empty()) return;
  std::erase_if(nodes, [](const ShardNode& node) { return !node.reachable; });
  resp::ReplyWriter& reply = context.reply;
  reply.array(1);
  reply.array(2 + nodes.size());
  reply.integer(0);
  reply.integer(kHashSlots - 1);
  for (const ShardNode& node : nodes) {
    reply.array(4);
    reply.bulk(node.address.host);
    reply.integer(node.address.port);
    reply.bulk(node.name);
    reply.map(0);
  }
}

}  // namespace kvorum::server
