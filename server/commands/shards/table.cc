// The rows of SHARD and CLUSTER; command.h says what each column is.
#include "server/commands/command_help.h"
#include "server/commands/generic/handlers.h"
#include "server/engine/command/command.h"
#include "server/shards/commands/handlers.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

// As MEMBER: any node passes them to its leader, and they work while keys are refused.
constexpr uint64_t kAtAnyNode = kAdmin | kNoScript | kNoMulti | kOfMembers;
constexpr uint64_t kAlwaysRefused = kAdmin | kStale | kNoAsyncLoading;

constexpr Command kShardSubcommands[] = {
    {"shard|add", 3, kWrite | kAtAnyNode, kNoKeys, shard_add_command, "cluster", "7.0.0", "address",
     "Add an empty cluster as a shard without slots"},
    {"shard|align", -2, kWrite | kAtAnyNode, kNoKeys, shard_align_command, "cluster", "7.0.0",
     "INDEXES?", "Give all shards the users, functions, options and indexes of this one"},
    {"shard|attach", 2, kWrite | kAtAnyNode, kNoKeys, shard_attach_command, "cluster", "7.0.0", "",
     "Undo SHARD DETACH"},
    {"shard|backup", 3, kWrite | kAtAnyNode, kNoKeys, shard_backup_command, "cluster", "7.0.0",
     "path", "Have the leader of each shard write a backup"},
    {"shard|create", -2, kWrite | kAtAnyNode, kNoKeys, shard_create_command, "cluster", "7.0.0",
     "cluster{address slots{range{first<integer> last<integer>}* DROPKEYS?}=SLOTS?}?*",
     "Divide the slots among the listed clusters"},
    {"shard|detach", 2, kWrite | kAtAnyNode, kNoKeys, shard_detach_command, "cluster", "7.0.0", "",
     "Leave the deployment, and go on serving the same slots"},
    {"shard|drain", -3, kWrite | kAtAnyNode, kNoKeys, shard_drain_command, "cluster", "7.0.0",
     "shard* DRYRUN?", "Move all slots of these shards to the others"},
    help_row("shard|help", "cluster", "7.0.0"),
    {"shard|list", 2, Kind::kNode | kAtAnyNode | kStale, kNoKeys, shard_list_command, "cluster",
     "7.0.0", "", "Leaders, slots, sizes, links and moves of the shards"},
    {"shard|rebalance", -2, kWrite | kAtAnyNode, kNoKeys, shard_rebalance_command, "cluster",
     "7.0.0", "DRYRUN?", "Move slots until all shards have equally many"},
    {"shard|remove", -3, kWrite | kAtAnyNode, kNoKeys, shard_remove_command, "cluster", "7.0.0",
     "shard*", "Remove shards that have no slots"},
    {"shard|stop", 2, kWrite | kAtAnyNode, kNoKeys, shard_stop_command, "cluster", "7.0.0", "",
     "Cancel all shards' moves that are not released"},
};

constexpr Command kClusterSubcommands[] = {
    {"cluster|addslots", -3, Kind::kNode | kAlwaysRefused, kNoKeys, cluster_assign_command,
     "cluster", "3.0.0", "slot<integer>*", "Always refused: use SHARD CREATE"},
    {"cluster|addslotsrange", -4, Kind::kNode | kAlwaysRefused, kNoKeys, cluster_assign_command,
     "cluster", "7.0.0", "start-slot_end-slot{start-slot<integer> end-slot<integer>}*",
     "Always refused: use SHARD CREATE"},
    {"cluster|cancelslotmigrations", 2, kWrite | kAtAnyNode, kNoKeys,
     cluster_cancelslotmigrations_command, "cluster", "7.0.0", "",
     "Cancel this shard's moves that are not released"},
    {"cluster|countkeysinslot", 3, kStale | kReadOnly | kKeyspaceWide, kNoKeys,
     cluster_countkeysinslot_command, "cluster", "3.0.0", "slot<integer>",
     "How many keys a slot has"},
    {"cluster|failover", -2, Kind::kNode | kAdmin | kStale | kNoAsyncLoading, kNoKeys,
     cluster_failover_command, "cluster", "3.0.0", "options(FORCE|TAKEOVER)?",
     "Make this follower the leader"},
    {"cluster|forget", 3, Kind::kNode | kAlwaysRefused, kNoKeys, cluster_leave_command, "cluster",
     "3.0.0", "node-id", "Always refused: use MEMBER REMOVE"},
    {"cluster|getkeysinslot", 4, kStale | kReadOnly | kKeyspaceWide, kNoKeys,
     cluster_getkeysinslot_command, "cluster", "3.0.0", "slot<integer> count<integer>",
     "Keys of a slot; as slow as KEYS", "nondeterministic_output"},
    {"cluster|getslotmigrations", 2, Kind::kNode | kAtAnyNode | kStale, kNoKeys,
     cluster_getslotmigrations_command, "cluster", "7.0.0", "",
     "This shard's present and recent moves", "nondeterministic_output"},
    help_row("cluster|help", "cluster", "5.0.0"),
    {"cluster|info", 2, Kind::kNode | kStale, kNoKeys, cluster_info_command, "cluster", "3.0.0", "",
     "Whether the shard is served, and by how many nodes", "nondeterministic_output"},
    {"cluster|keyslot", 3, Kind::kFixed | kStale, kNoKeys, cluster_keyslot_command, "cluster",
     "3.0.0", "key<string>", "A key's hash slot"},
    {"cluster|links", 2, Kind::kNode | kStale, kNoKeys, cluster_links_command, "cluster", "7.0.0",
     "", "This node's links to the other members", "nondeterministic_output"},
    {"cluster|meet", -4, Kind::kNode | kAlwaysRefused, kNoKeys, cluster_join_command, "cluster",
     "3.0.0", "ip port<integer> cluster_bus_port<integer>?", "Always refused: use SHARD ADD"},
    {"cluster|migrateslots", -4, kWrite | kAtAnyNode, kNoKeys, cluster_migrateslots_command,
     "cluster", "7.0.0",
     "move{slots{range{first<integer> last<integer>}*}=SLOTSRANGE node-id<string>=NODE}*",
     "Move slots to another shard"},
    {"cluster|myid", 2, Kind::kNode | kStale, kNoKeys, cluster_myid_command, "cluster", "3.0.0", "",
     "This node's name in the other replies"},
    {"cluster|myshardid", 2, Kind::kNode | kStale, kNoKeys, cluster_myshardid_command, "cluster",
     "7.2.0", "", "This shard's id", "nondeterministic_output"},
    {"cluster|nodes", 2, Kind::kNode | kStale, kNoKeys, cluster_nodes_command, "cluster", "3.0.0",
     "", "One line for each node", "nondeterministic_output"},
    {"cluster|replicas", 3, Kind::kNode | kAdmin | kStale, kNoKeys, cluster_replicas_command,
     "cluster", "5.0.0", "node-id", "One line for each follower of a leader",
     "nondeterministic_output"},
    {"cluster|replicate", 3, Kind::kNode | kAlwaysRefused, kNoKeys, cluster_join_command, "cluster",
     "3.0.0", "node-id", "Always refused: use MEMBER ADD"},
    {"cluster|reset", -2, Kind::kNode | kAdmin | kNoScript | kStale, kNoKeys, cluster_leave_command,
     "cluster", "3.0.0", "hard_soft(HARD|SOFT)?", "Always refused: use MEMBER REMOVE"},
    {"cluster|setslot", -4, Kind::kNode | kAlwaysRefused, kNoKeys, cluster_assign_command,
     "cluster", "3.0.0",
     "slot<integer> "
     "subcommand(node-id<string>=IMPORTING|node-id<string>=MIGRATING|node-id<string>=NODE|STABLE)",
     "Always refused: use CLUSTER MIGRATESLOTS"},
    {"cluster|shards", 2, Kind::kNode | kStale, kNoKeys, cluster_shards_command, "cluster", "7.0.0",
     "", "The shards, with role and health of their nodes", "nondeterministic_output"},
    {"cluster|slaves", 3, Kind::kNode | kAdmin | kStale, kNoKeys, cluster_replicas_command,
     "cluster", "3.0.0", "node-id", "The older name of CLUSTER REPLICAS",
     "nondeterministic_output"},
    {"cluster|slot-stats", -4, kStale | kReadOnly | kKeyspaceWide, kNoKeys,
     cluster_slot_stats_command, "cluster", "8.2.0",
     "filter(range{first<integer> last<integer>}=SLOTSRANGE|"
     "top{metric<string> limit<integer>=LIMIT? order(ASC|DESC)?}=ORDERBY)",
     "How many keys this shard's slots have", "nondeterministic_output request_policy:all_shards"},
    {"cluster|slots", 2, Kind::kNode | kStale, kNoKeys, cluster_slots_command, "cluster", "3.0.0",
     "", "The ranges of slots, with the nodes that serve them", "nondeterministic_output"},
};

constexpr Command kShardsTable[] = {
    container("cluster", "cluster", "3.0.0", "The nodes as a Redis Cluster", kClusterSubcommands),
    {"clusterscan", -2, kReadOnly | kKeyspaceWide | kMeetsAnyKey, one_key("not_key"),
     clusterscan_command, "cluster", "9.1.0",
     "cursor<string> pattern<pattern>=MATCH? count<integer>=COUNT? type<string>=TYPE? "
     "slot<integer>=SLOT?",
     "Walk through the keys of all shards, some at a time",
     "nondeterministic_output request_policy:special response_policy:special", "keyspace"},
    container("shard", "cluster", "7.0.0", "Clusters that divide the keys", kShardSubcommands),
};

}  // namespace

std::span<const Command> shard_commands() { return kShardsTable; }

}  // namespace kvorum::server
