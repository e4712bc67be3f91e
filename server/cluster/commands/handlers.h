// Handlers of the commands that need the cluster. Their command table entries are in
// server/commands/; the syntax of each is at its definition.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "server/engine/command/command.h"
#include "server/engine/session/client_pause.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class InfoLines;

struct FollowerView;

// client_token.cc: the parts of CLIENT TOKEN that concern this cluster.
// Returns false without replying if what the session has seen is not known to be committed yet.
[[nodiscard]] bool reply_cluster_token(Node& node, Session& session);
// Blocks the client until `reply_token` returns true; -TRYAGAIN after a timeout or in an outage.
void give_token(CommandContext& context, bool (*reply_token)(Node&, Session&));
void take_cluster_token(CommandContext& context, std::string_view token);

// member_commands.cc
void member_add_command(CommandContext& context);
void member_list_command(CommandContext& context);
void member_move_command(CommandContext& context);
void member_promote_command(CommandContext& context);
void member_remove_command(CommandContext& context);
void member_upgrade_command(CommandContext& context);
// CONFIG SET of the options that are stored in the membership record. Runs at the leader.
void set_membership_options(CommandContext& context);
// Holds a reply that shows membership options until a pending change of them is committed.
void depend_on_membership_options(CommandContext& context);
// CONFIG REWRITE, so that its changes are not mistaken for an operator's edit.
absl::Status rewrite_configuration(Node& node);
// Call after ACL SAVE, for the same reason. `text`: the saved file.
void note_saved_users(Node& node, std::string_view text);
// Replies with an error and returns false if the file has an edit that is not applied yet.
bool may_overwrite_file(CommandContext& context, bool of_users);
// Where this node's files differ from the settings in force.
void write_settings_section(Node& node, InfoLines& lines);

// client_commands.cc: the parts of CLIENT that concern other nodes. A pass_on function returns
// false if the caller has to execute the command here; otherwise it handles the reply. In a
// transaction no reply waits.
// Both answer OK when the connected nodes have confirmed, or after an election timeout. A pause
// then waits for the writes that were under way (commit_fences.h).
void pause_all_nodes(CommandContext& context, ClientPause::Mode mode, int64_t for_us);
void unpause_all_nodes(CommandContext& context);
// Answers the number when the writes that are under way have been committed.
void reply_after_fence(CommandContext& context, int64_t number);
// The command runs for a client of another node.
[[nodiscard]] bool serves_other_node(const CommandContext& context);
// With `client-scope cluster`: CLIENT LIST or KILL has to ask the other nodes too.
[[nodiscard]] bool covers_all_nodes(const CommandContext& context);
// False, after an error reply, if the command is too long for that.
[[nodiscard]] bool fits_other_nodes(CommandContext& context);
enum class KillReach : uint8_t { kThisNode, kOneAddress, kConnectedNodes, kAlsoNodesThatReturn };
// Answers CLIENT KILL when no write of the killed clients can appear any more.
void finish_kill(CommandContext& context, int64_t killed_here, KillReach reach);
void list_clients_of_all_nodes(CommandContext& context, std::string lines_here);
// The other member that assigned this client id (server/engine/options/client_ids.h); 0: none.
[[nodiscard]] storage::NodeId member_with_client(Node& node, uint64_t id);
// For CLIENT KILL and UNBLOCK. In a transaction, which cannot wait, the reply is 1.
[[nodiscard]] bool pass_on_to_clients_node(CommandContext& context, uint64_t id);

// operator_commands.cc: the same for other commands.
// For SCRIPT KILL, FUNCTION KILL and FUNCTION STATS, if no script runs here.
[[nodiscard]] bool pass_on_script_kill(CommandContext& context, bool function);
[[nodiscard]] bool pass_on_to_busy_leader(CommandContext& context);
// For SHUTDOWN SAFE: true if this node is a voter, there are other members, and the reachable
// voters would not be a majority without it.
[[nodiscard]] bool majority_needs_node(Node& node);
// See BusyNodes.
void tell_script_busy(CommandContext& context, bool function);
void tell_script_ended(Node& node);

// replication_commands.cc
void failover_command(CommandContext& context);
// Sends FAILOVER TO with this node's address to the leader, and answers when this node leads.
void take_over(CommandContext& context);
void replconf_command(CommandContext& context);
// REPLICAOF NO ONE, when the cluster does not replicate from an external server.
void become_leader(CommandContext& context);
// Replies to ROLE. `replicas`, which are outside the cluster, are listed after the followers.
void reply_role(CommandContext& context, std::span<const FollowerView> replicas);

// wait_commands.cc
void wait_command(CommandContext& context);
void waitaof_command(CommandContext& context);

}  // namespace kvorum::server
