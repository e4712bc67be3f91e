// SHARD LIST and INFO shards.
#include <algorithm>
#include <array>

#include "server/engine/node.h"
#include "server/engine/replies/map_fields.h"
#include "server/engine/stats/info_lines.h"
#include "server/shards/commands/handlers.h"
#include "server/shards/commands/shown_shards.h"
#include "server/shards/core/shards.h"

namespace kvorum::server {

namespace {

std::string_view stage_word(storage::ShardStage stage) {
  constexpr std::array kWords = {"serving", "detached", "restored", "superseded", "lost"};
  return kWords.at(static_cast<size_t>(stage));
}

// Null if there is none, or this node does not lead.
const ShardLink* link_to(Shards& shards, const storage::Shard& shard) {
  const storage::ShardMap& map = *shards.state().map();
  if (!map.linked() || shards.leader() == nullptr) return nullptr;
  return shards.leader()->links().to_shard(shard.id, map.deployment);
}

std::string why_down(Shards& shards, const storage::Shard& shard) {
  const storage::ShardMap& map = *shards.state().map();
  if (!map.linked()) return base::concat("the asked shard is ", stage_word(map.stage));
  return shards.leader() == nullptr ? "the asked shard has no leader"
                                    : shards.leader()->why_no_link(shard);
}

void write_listed_shard(CommandContext& context, const ShownShard& shown, size_t index) {
  Shards& shards = shards_of(context.node);
  const storage::Shard& shard = shards.state().map()->shards[index];
  const bool self = index == shards.state().map()->self;
  const ShardLink* const to = link_to(shards, shard);
  const bool down = !self && to == nullptr;
  const shard_link::Figures figures =
      to != nullptr ? to->figures : shard_figures_of(context.keys.changes());
  const HostAndPort& leader = shown.nodes.front().address;
  resp::ReplyWriter& reply = context.reply;
  reply.map(8);
  reply_field(reply, "id", shown.name);
  reply_field(reply, "leader", join_address(leader.host, std::to_string(leader.port)).value_or(""));
  reply_field(reply, "voters", int64_t{std::ranges::count_if(shown.nodes, &ShownNode::voter)});
  reply_field(reply, "slots", storage::slots_text(shown.slots));
  reply_field(reply, "keys", down ? -1 : static_cast<int64_t>(figures.keys));
  reply_field(reply, "memory-bytes", down ? -1 : static_cast<int64_t>(figures.memory_bytes));
  reply_field(reply, "link", self ? "self" : down ? "down" : "up");
  reply_field(
      reply, "error",
      down ? why_down(shards, shard) : std::string(self ? shards.state().key_refusal() : ""));
}

}  // namespace

// SHARD LIST
void shard_list_command(CommandContext& context) {
  if (!context.node.shard_status().has_map)
    return context.reply.error("ERR this cluster is not a shard");
  const std::vector<ShownShard> all = shown_shards(context);
  if (all.empty()) return;
  context.reply.array(all.size());
  for (size_t i = 0; i < all.size(); ++i) write_listed_shard(context, all[i], i);
}

void write_shards_section(Node& node, InfoLines& lines) {
  lines.add("shard_enabled", node.shard_status().has_map ? 1 : 0);
  if (!node.shard_status().has_map) return;
  Shards& shards = shards_of(node);
  const storage::ShardMap& map = *shards.state().map();
  lines.add("shard_state", stage_word(map.stage));
  lines.add("shard_deployment", storage::hex(map.deployment));
  lines.add("shard_count", map.shards.size());
  lines.add("shard_slots", map.slots_of(map.self).count());
  lines.add("shard_links", std::ranges::count_if(map.shards, [&](const storage::Shard& each) {
              return link_to(shards, each) != nullptr;
            }));
  lines.add("shard_moves",
            std::ssize(map.moves) - std::ranges::count_if(map.moves, &storage::Move::finished));
  lines.add("shard_hidden_keys", node.keyspace().size(0) - node.keys().changes().visible_keys(0));
  lines.add("shard_would_refuse", shards.counters().would_refuse);
  lines.add("shard_dropped_messages", shards.counters().dropped_messages);
}

}  // namespace kvorum::server
