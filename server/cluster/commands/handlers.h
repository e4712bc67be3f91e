// The commands that need the cluster; their rows are in server/commands/. The syntax of each stands
// where it is defined.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "server/engine/session/client_pause.h"
#include "server/engine/session/command.h"
#include "storage/disk/types.h"

namespace kvorum::server {

struct FollowerView;

// client_token.cc: the parts of CLIENT TOKEN that concern this cluster.
// False, and no reply: what the session has seen is not known to be committed yet.
[[nodiscard]] bool reply_cluster_token(Node& node, Session& session);
// Blocks until `reply_token` has answered, or gives up.
void give_token(CommandContext& context, bool (*reply_token)(Node&, Session&));
void take_cluster_token(CommandContext& context, std::string_view token);

// member_commands.cc
void member_add_command(CommandContext& context);
void member_list_command(CommandContext& context);
void member_move_command(CommandContext& context);
void member_promote_command(CommandContext& context);
void member_remove_command(CommandContext& context);
void member_upgrade_command(CommandContext& context);
// CONFIG SET of the membership's options, at the leader.
void set_membership_options(CommandContext& context);
// The reply shows them, so it waits until a change of them is committed.
void depend_on_membership_options(CommandContext& context);
// After CONFIG REWRITE, whose changes are no edit of the file.
void note_rewritten_options(Node& node);
// The same after ACL SAVE.
void note_saved_users(Node& node, std::string_view text);
// False, after the reply, if the file has an edit that is not in force yet.
bool may_overwrite_file(CommandContext& context, bool of_users);

// operator_commands.cc: the parts of other commands that concern other nodes. A pass_on function
// returns false if this node has to answer; else it sees to the reply.
// See ClusterPause.
void pause_all_nodes(CommandContext& context, ClientPause::Mode mode, int64_t for_us);
void unpause_all_nodes(CommandContext& context);
// The other member that has given this client id (server/engine/options/client_ids.h); 0: none.
[[nodiscard]] storage::NodeId member_with_client(Node& node, uint64_t id);
// For CLIENT KILL and UNBLOCK. In a transaction, which cannot wait, the reply is 1.
[[nodiscard]] bool pass_on_to_clients_node(CommandContext& context, uint64_t id);
// For SCRIPT KILL, FUNCTION KILL and FUNCTION STATS, if no script runs here.
[[nodiscard]] bool pass_on_script_kill(CommandContext& context, bool function);
[[nodiscard]] bool pass_on_to_busy_leader(CommandContext& context);
// For SHUTDOWN SAFE: there are other members, and the voters among them that this node reaches are
// no majority.
[[nodiscard]] bool majority_needs_node(Node& node);
// See BusyNodes.
void tell_script_busy(CommandContext& context, bool function);
void tell_script_ended(Node& node);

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
// REPLICAOF NO ONE, where no source is followed.
void become_leader(CommandContext& context);
// ROLE. `replicas` are listed behind the followers.
void reply_role(CommandContext& context, std::span<const FollowerView> replicas);

// wait_commands.cc
void wait_command(CommandContext& context);
void waitaof_command(CommandContext& context);

}  // namespace kvorum::server
