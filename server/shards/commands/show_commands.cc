// SHARD LIST and INFO shards.
#include <algorithm>

#include "server/engine/node.h"
#include "server/engine/replies/map_fields.h"
#include "server/engine/session/session_token.h"
#include "server/engine/stats/info_lines.h"
#include "server/shards/commands/handlers.h"
#include "server/shards/commands/overview.h"
#include "server/shards/commands/shown_shards.h"
#include "server/shards/core/shards.h"

namespace kvorum::server {

namespace {

void write_listed_move(resp::ReplyWriter& reply, const MoveOverview& move) {
  reply.map(7);
  reply_field(reply, "to", move.to);
  reply_field(reply, "slots", storage::slots_text(move.slots));
  reply_field(reply, "state", move.state);
  reply_field(reply, "percent", move.percent);
  reply_field(reply, "seconds-left", move.seconds_left);
  reply_field(reply, "failures", move.failures);
  reply_field(reply, "error", move.error);
}

void write_listed_shard(resp::ReplyWriter& reply, const ShardOverview& shard) {
  reply.map(12);
  reply_field(reply, "id", shard.id);
  reply_field(reply, "leader", shard.leader);
  reply_field(reply, "voters", shard.voters);
  reply_field(reply, "slots", storage::slots_text(shard.slots));
  reply_field(reply, "keys", shard.keys);
  reply_field(reply, "memory-bytes", shard.memory_bytes);
  reply_field(reply, "link", shard.link);
  reply_field(reply, "error", shard.error);
  reply_field(reply, "voters-up", shard.voters_up);
  reply.bulk("moves");
  reply.array(shard.moves.size());
  for (const MoveOverview& move : shard.moves) write_listed_move(reply, move);
  reply_field(reply, "drained", int64_t{shard.drained ? 1 : 0});
  reply_field(reply, "differs", shard.differs);
}

}  // namespace

// SHARD LIST
void shard_list_command(CommandContext& context) {
  if (!context.node.shard_status().has_map)
    return context.reply.error("ERR this cluster is not a shard");
  const DeploymentOverview all = deployment_overview(context.node);
  context.reply.array(all.shards.size());
  for (const ShardOverview& shard : all.shards) write_listed_shard(context.reply, shard);
}

void write_shards_section(Node& node, InfoLines& lines) {
  lines.add("shard_enabled", node.shard_status().has_map ? 1 : 0);
  if (!node.shard_status().has_map) return;
  Shards& shards = shards_of(node);
  const DeploymentOverview all = deployment_overview(node);
  lines.add("shard_state", all.state);
  lines.add("shard_deployment", storage::hex(shards.state().map()->deployment));
  if (const storage::ShardMap& map = *shards.state().map();
      map.stage == storage::ShardStage::kRestored)
    lines.add("shard_former_id", replication_id_of(map.shards[map.self].id));
  lines.add("shard_map_epoch", epoch_for_clients(node, storage::Term{0}));
  lines.add("shard_count", all.shards.size());
  lines.add("shard_slots", all.shards[all.self].slots.count());
  lines.add("shard_links", std::ranges::count(all.shards, "up", &ShardOverview::link));
  lines.add("shard_moves", all.unfinished_moves);
  lines.add("shard_hidden_keys", all.hidden_keys);
  lines.add("shard_would_refuse", shards.counters().would_refuse);
  lines.add("shard_received_messages", shards.counters().received_messages);
  lines.add("shard_received_bytes", shards.counters().received_bytes);
  lines.add("shard_dropped_messages", shards.counters().dropped_messages);
  lines.add("shard_differing", count_differing_shards(node));
}

}  // namespace kvorum::server
