// The commands that need the cluster; their rows are in server/commands/. The syntax of each stands
// where it is defined.
#pragma once

#include "server/engine/command.h"

namespace kvorum::server {

// client_token.cc
void client_token_command(CommandContext& context);

// member_commands.cc
void member_add_command(CommandContext& context);
void member_list_command(CommandContext& context);
void member_move_command(CommandContext& context);
void member_promote_command(CommandContext& context);
void member_remove_command(CommandContext& context);
void member_upgrade_command(CommandContext& context);

// redis_cluster_commands.cc
void cluster_hint_command(CommandContext& context);
void cluster_info_command(CommandContext& context);
void cluster_keyslot_command(CommandContext& context);
void cluster_myid_command(CommandContext& context);
void cluster_nodes_command(CommandContext& context);
void cluster_reset_command(CommandContext& context);
void cluster_shards_command(CommandContext& context);
void cluster_slots_command(CommandContext& context);

// replication_commands.cc
void failover_command(CommandContext& context);
void replconf_command(CommandContext& context);
void replicaof_command(CommandContext& context);
void role_command(CommandContext& context);
void slaveof_command(CommandContext& context);

// wait_commands.cc
void wait_command(CommandContext& context);
void waitaof_command(CommandContext& context);

}  // namespace kvorum::server
