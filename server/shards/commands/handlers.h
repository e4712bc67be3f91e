// The entry points of the shards' code, for the command table, INFO and node construction.
#pragma once

#include <memory>

#include "server/engine/command/command.h"
#include "server/engine/interfaces/shard_interface.h"

namespace kvorum::server {

class InfoLines;
class Shards;

// make_shards.cc
std::unique_ptr<ShardInterface> make_shards(Node& node);
// REQUIRES: the node was made with make_shards().
Shards& shards_of(Node& node);

// change_commands.cc
void shard_add_command(CommandContext& context);
void shard_attach_command(CommandContext& context);
void shard_create_command(CommandContext& context);
void shard_detach_command(CommandContext& context);
void shard_link_command(CommandContext& context);

// deployment_commands.cc
void shard_align_command(CommandContext& context);
void shard_backup_command(CommandContext& context);
void shard_drain_command(CommandContext& context);
void shard_rebalance_command(CommandContext& context);
void shard_remove_command(CommandContext& context);
void shard_stop_command(CommandContext& context);

// move_commands.cc
void cluster_cancelslotmigrations_command(CommandContext& context);
void cluster_getslotmigrations_command(CommandContext& context);
void cluster_migrateslots_command(CommandContext& context);

// show_commands.cc
void shard_list_command(CommandContext& context);
void write_shards_section(Node& node, InfoLines& lines);

// slot_commands.cc
void cluster_slot_stats_command(CommandContext& context);
// The slots that this shard owns from one on, without a gap.
struct SlotRun {
  size_t last = 0;
  uint64_t epochs = 0;  // rises whenever one of them moves
};
[[nodiscard]] SlotRun own_slots_from(Node& node, size_t first);

// redis_cluster_commands.cc
void cluster_countkeysinslot_command(CommandContext& context);
void cluster_getkeysinslot_command(CommandContext& context);
void cluster_hint_command(CommandContext& context);
void cluster_info_command(CommandContext& context);
void cluster_keyslot_command(CommandContext& context);
void cluster_failover_command(CommandContext& context);
void cluster_links_command(CommandContext& context);
void cluster_myid_command(CommandContext& context);
void cluster_myshardid_command(CommandContext& context);
void cluster_nodes_command(CommandContext& context);
void cluster_replicas_command(CommandContext& context);
void cluster_shards_command(CommandContext& context);
void cluster_slots_command(CommandContext& context);
// These only name the command to use instead.
void cluster_assign_command(CommandContext& context);
void cluster_join_command(CommandContext& context);
void cluster_leave_command(CommandContext& context);

}  // namespace kvorum::server
