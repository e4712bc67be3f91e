// CLUSTER and its companions, for clients of Redis Cluster. docs/reference/commands.md, Cluster.
#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_format.h"
#include "base/text.h"
#include "server/cluster/commands/follower_view.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/commands/shown_members.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/arguments.h"
#include "server/engine/replies/map_fields.h"
#include "server/engine/stats/info_lines.h"
#include "server/shards/commands/handlers.h"
#include "server/shards/commands/shown_shards.h"
#include "server/shards/core/shards.h"
#include "storage/keyspace/table.h"

namespace kvorum::server {
namespace {

using storage::kHashSlots;

std::string_view key_refusal_of(const CommandContext& context) {
  return shards_of(context.node).state().key_refusal();
}

// Empty if it has replied with an error. Clients must not go by the map of a stopped shard.
std::vector<ShownShard> shards_for_clients(CommandContext& context) {
  if (!emulates_redis_cluster(context)) return {};
  if (!key_refusal_of(context).empty()) {
    context.reply.error(key_refusal_of(context));
    return {};
  }
  std::vector<ShownShard> shards = shown_shards(context);
  std::erase_if(shards, [](const ShownShard& each) { return each.gone; });
  return shards;
}

bool is_slot(int64_t number) { return number >= 0 && std::cmp_less(number, kHashSlots); }

uint32_t visible_keys_in_slot(CommandContext& context, int64_t slot) {
  const storage::SlotSet* const visible = context.node.shard_status().visible;
  const auto index = static_cast<size_t>(slot);
  if (visible != nullptr && !(*visible)[index]) return 0;
  return context.node.keyspace().table(context.session.database)->keys_by_slot()[index];
}

std::string node_line(const ShownShard& shard, const ShownNode& node) {
  const std::string flags =
      base::concat(node.myself ? "myself," : "", node.master ? "master" : "slave",
                   node.reachable ? "" : ",fail");
  std::string line = absl::StrFormat("%s %s:%d@%d %s %s 0 0 %d %s", node.name, node.address.host,
                                     node.address.port, node.address.port, flags,
                                     node.master ? "-" : shard.nodes.front().name, shard.epoch,
                                     node.reachable ? "connected" : "disconnected");
  if (node.master && shard.slots.any()) line += base::concat(" ", storage::slots_text(shard.slots));
  return line;
}

// Tools need a line for the node that they ask: redis-cli --cluster crashes without one.
std::string witness_line(Node& node) {
  const Cluster& cluster = cluster_of(node);
  const replication::Member* const self = cluster.membership().find(cluster.identity().node);
  if (self == nullptr) return {};
  const HostAndPort address = address_of(shards_of(node).state().address_of(*self));
  return absl::StrFormat("%s %s:%d@%d myself - 0 0 0 connected\n", member_name(node, self->id),
                         address.host, address.port, address.port);
}

void write_shard_node(resp::ReplyWriter& reply, const ShownNode& node) {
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

// CLUSTER ADDSLOTS, ADDSLOTSRANGE, SETSLOT
void cluster_assign_command(CommandContext& context) {
  if (emulates_redis_cluster(context))
    context.reply.error(
        "ERR slots are assigned by SHARD CREATE, and moved by CLUSTER MIGRATESLOTS");
}

// CLUSTER MEET, REPLICATE
void cluster_join_command(CommandContext& context) {
  if (emulates_redis_cluster(context))
    context.reply.error("ERR a node joins by MEMBER ADD, and a shard by SHARD CREATE or SHARD ADD");
}

// CLUSTER FORGET, RESET
void cluster_leave_command(CommandContext& context) {
  if (emulates_redis_cluster(context))
    context.reply.error("ERR a node leaves by MEMBER REMOVE, and a shard by SHARD REMOVE");
}

// CLUSTER COUNTKEYSINSLOT slot
void cluster_countkeysinslot_command(CommandContext& context) {
  int64_t slot = 0;
  if (!emulates_redis_cluster(context) || !read_integer(context, context.arguments[2], slot))
    return;
  if (!is_slot(slot)) return context.reply.error("ERR Invalid slot");
  context.reply.integer(visible_keys_in_slot(context, slot));
}

// CLUSTER GETKEYSINSLOT slot count
void cluster_getkeysinslot_command(CommandContext& context) {
  int64_t slot = 0, count = 0;
  if (!emulates_redis_cluster(context) || !read_integer(context, context.arguments[2], slot) ||
      !read_integer(context, context.arguments[3], count))
    return;
  if (!is_slot(slot) || count < 0) return context.reply.error("ERR Invalid slot or number of keys");
  const auto table = context.node.keyspace().table(context.session.database);
  size_t left = std::min<size_t>(static_cast<size_t>(count), visible_keys_in_slot(context, slot));
  context.reply.array(left);
  base::LongLoop loop;
  // An index by slot would cost every key memory.
  table->visit_from(0, [&](storage::HashPrefix, const storage::Entry& entry) {
    if (left > 0 && std::cmp_equal(storage::hash_slot(entry.key()), slot)) {
      context.reply.bulk(entry.key());
      --left;
    }
    loop.step_over(entry.key().size());
    return left > 0;
  });
}

// CLUSTER INFO
void cluster_info_command(CommandContext& context) {
  if (!emulates_redis_cluster(context)) return;
  const Cluster& cluster = cluster_of(context.node);
  // Of this shard alone: ioredis waits while the state is "fail".
  const bool served = !cluster.outage() && !cluster.removed() && key_refusal_of(context).empty();
  size_t nodes = cluster.membership().members.size() - cluster.replica().witnesses().size();
  size_t with_slots = 1, own_slots = kHashSlots;
  storage::Term highest_term = cluster.term();
  if (const storage::ShardMap* const map = shards_of(context.node).state().map()) {
    own_slots = map->slots_of(map->self).count();
    with_slots = 0;
    for (size_t i = 0; i < map->shards.size(); ++i) {
      if (map->slots_of(static_cast<uint16_t>(i)).any()) ++with_slots;
      if (i != map->self && !map->is_gone(map->shards[i])) nodes += map->shards[i].members.size();
      highest_term = std::max(highest_term, map->shards[i].term);
    }
  }
  std::string text;
  InfoLines lines(text);
  lines.add("cluster_state", served ? "ok" : "fail");
  lines.add("cluster_slots_assigned", kHashSlots);
  lines.add("cluster_slots_ok", served ? kHashSlots : kHashSlots - own_slots);
  lines.add("cluster_slots_pfail", 0);
  lines.add("cluster_slots_fail", served ? 0 : own_slots);
  lines.add("cluster_known_nodes", nodes);
  lines.add("cluster_size", with_slots);
  lines.add("cluster_current_epoch", epoch_for_clients(context.node, highest_term));
  lines.add("cluster_my_epoch", epoch_for_clients(context.node, cluster.term()));
  lines.add("cluster_stats_messages_sent", 0);
  lines.add("cluster_stats_messages_received", 0);
  lines.add("total_cluster_links_buffer_limit_exceeded", 0);
  context.reply.verbatim("txt", text);
}

// CLUSTER FAILOVER [FORCE|TAKEOVER]. Neither word changes anything: a leader always needs a
// majority.
void cluster_failover_command(CommandContext& context) {
  if (!emulates_redis_cluster(context)) return;
  const std::string_view last = context.arguments.back();
  if (context.arguments.size() != (is_word(last, "FORCE") || is_word(last, "TAKEOVER") ? 3u : 2u))
    return context.reply.error(kSyntaxError);
  if (cluster_of(context.node).leads())
    return context.reply.error("ERR You should send CLUSTER FAILOVER to a replica");
  take_over(context);
}

// CLUSTER LINKS: those that this node has dialled to the other members.
void cluster_links_command(CommandContext& context) {
  if (!emulates_redis_cluster(context)) return;
  Node& node = context.node;
  size_t count = 0;
  const size_t mark = context.reply.begin_array();
  for (const auto& [id, link] : cluster_of(node).links()) {
    if (!link->ready()) continue;
    ++count;
    const int64_t age_ms = (node.clock().monotonic_us() - link->ready_at_us()) / 1000;
    const auto queued = static_cast<int64_t>(link->queued_bytes());
    context.reply.map(6);
    reply_field(context.reply, "direction", "to");
    reply_field(context.reply, "node", member_name(node, id));
    reply_field(context.reply, "create-time", node.clock().now_ms() - age_ms);
    reply_field(context.reply, "events", queued == 0 ? "r" : "rw");
    reply_field(context.reply, "send-buffer-allocated", queued);
    reply_field(context.reply, "send-buffer-used", queued);
  }
  context.reply.end_array(mark, count);
}

// CLUSTER KEYSLOT key
void cluster_keyslot_command(CommandContext& context) {
  if (emulates_redis_cluster(context))
    context.reply.integer(static_cast<int64_t>(storage::hash_slot(context.arguments[2])));
}

// CLUSTER MYID
void cluster_myid_command(CommandContext& context) {
  if (!emulates_redis_cluster(context)) return;
  context.reply.bulk(member_name(context.node, cluster_of(context.node).identity().node));
}

// CLUSTER MYSHARDID
void cluster_myshardid_command(CommandContext& context) {
  if (emulates_redis_cluster(context)) context.reply.bulk(context.node.replication_id());
}

// CLUSTER NODES
void cluster_nodes_command(CommandContext& context) {
  std::string text;
  for (const ShownShard& shard : shards_for_clients(context)) {
    for (const ShownNode& node : shard.nodes) text += node_line(shard, node) + '\n';
  }
  if (text.empty()) return;
  if (context.node.is_witness()) text += witness_line(context.node);
  context.reply.verbatim("txt", text);
}

// CLUSTER REPLICAS node-id, and its older name SLAVES
void cluster_replicas_command(CommandContext& context) {
  const std::vector<ShownShard> shards = shards_for_clients(context);
  if (shards.empty()) return;
  const std::string_view name = context.arguments[2];
  for (const ShownShard& shard : shards) {
    if (std::ranges::count(shard.nodes, name, &ShownNode::name) == 0) continue;
    if (shard.nodes.front().name != name)
      return context.reply.error("ERR The specified node is not a master");
    context.reply.array(shard.nodes.size() - 1);
    for (size_t i = 1; i < shard.nodes.size(); ++i)
      context.reply.bulk(node_line(shard, shard.nodes[i]));
    return;
  }
  context.reply.error(base::concat("ERR Unknown node ", name.substr(0, 128)));
}

// CLUSTER SHARDS
void cluster_shards_command(CommandContext& context) {
  const std::vector<ShownShard> shards = shards_for_clients(context);
  if (shards.empty()) return;
  resp::ReplyWriter& reply = context.reply;
  reply.array(shards.size());
  for (const ShownShard& shard : shards) {
    const std::vector<storage::SlotRange> ranges = storage::ranges_of(shard.slots);
    reply.map(2);
    reply.bulk("slots");
    reply.array(2 * ranges.size());
    for (const auto [first, last] : ranges) {
      reply.integer(static_cast<int64_t>(first));
      reply.integer(static_cast<int64_t>(last));
    }
    reply.bulk("nodes");
    reply.array(shard.nodes.size());
    for (const ShownNode& node : shard.nodes) write_shard_node(reply, node);
  }
}

// CLUSTER SLOTS
void cluster_slots_command(CommandContext& context) {
  std::vector<ShownShard> shards = shards_for_clients(context);
  if (shards.empty()) return;
  std::map<std::pair<size_t, size_t>, const ShownShard*> ranges;
  for (ShownShard& shard : shards) {
    std::erase_if(shard.nodes, [](const ShownNode& node) { return !node.reachable; });
    for (const auto [first, last] : storage::ranges_of(shard.slots)) ranges[{first, last}] = &shard;
  }
  resp::ReplyWriter& reply = context.reply;
  reply.array(ranges.size());
  for (const auto& [range, shard] : ranges) {
    reply.array(2 + shard->nodes.size());
    reply.integer(static_cast<int64_t>(range.first));
    reply.integer(static_cast<int64_t>(range.second));
    for (const ShownNode& node : shard->nodes) {
      reply.array(4);
      reply.bulk(node.address.host);
      reply.integer(node.address.port);
      reply.bulk(node.name);
      reply.map(0);
    }
  }
}

}  // namespace kvorum::server
