// The rows of the server commands; command.h says what each column is.
#include "server/cluster/commands/handlers.h"
#include "server/commands/command_help.h"
#include "server/commands/server/handlers.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr Command kCommandSubcommands[] = {
    {"command|count", 2, Kind::kFixed | kLoading | kStale, kNoKeys, command_count_command, "server",
     "2.8.13", "", "How many commands there are", "", "connection"},
    {"command|docs", -2, Kind::kFixed | kLoading | kStale, kNoKeys, command_docs_command, "server",
     "7.0.0", "command-name?*", "Summary and arguments of commands",
     "nondeterministic_output_order", "connection"},
    {"command|getkeys", -3, Kind::kFixed | kLoading | kStale, kNoKeys, command_getkeys_command,
     "server", "2.8.13", "", "The keys in a command line", "", "connection"},
    {"command|getkeysandflags", -3, Kind::kFixed | kLoading | kStale, kNoKeys,
     command_getkeysandflags_command, "server", "7.0.0", "",
     "The keys in a command line, and what happens to them", "", "connection"},
    help_row("command|help", "server", "5.0.0", "connection"),
    {"command|info", -2, Kind::kFixed | kLoading | kStale, kNoKeys, command_info_command, "server",
     "2.8.13", "command-name?*", "Arity, flags and key positions of commands",
     "nondeterministic_output_order", "connection"},
    {"command|list", -2, Kind::kFixed | kLoading | kStale, kNoKeys, command_list_command, "server",
     "7.0.0",
     "filterby(module-name<string>=MODULE|category<string>=ACLCAT|pattern<pattern>=PATTERN)="
     "FILTERBY?",
     "The names of commands, all or filtered", "nondeterministic_output_order", "connection"},
};

constexpr Command kCommandLogSubcommands[] = {
    {"commandlog|get", 4, Kind::kNode | kAdmin | kLoading | kStale, kNoKeys, commandlog_get_command,
     "server", "8.1.0", "count<integer> type(SLOW|LARGE-REQUEST|LARGE-REPLY)",
     "The newest entries of one log", "request_policy:all_nodes nondeterministic_output"},
    help_row("commandlog|help", "server", "8.1.0"),
    {"commandlog|len", 3, Kind::kNode | kAdmin | kLoading | kStale, kNoKeys, commandlog_len_command,
     "server", "8.1.0", "type(SLOW|LARGE-REQUEST|LARGE-REPLY)", "How many entries one log has",
     "request_policy:all_nodes response_policy:agg_sum nondeterministic_output"},
    {"commandlog|reset", 3, Kind::kNode | kAdmin | kLoading | kStale, kNoKeys,
     commandlog_reset_command, "server", "8.1.0", "type(SLOW|LARGE-REQUEST|LARGE-REPLY)",
     "Empty one log", "request_policy:all_nodes response_policy:all_succeeded"},
};

constexpr Command kConfigSubcommands[] = {
    {"config|get", -3, Kind::kSetting | kAdmin | kAnyTime | kShowsOptions, kNoKeys,
     config_get_command, "server", "2.0.0", "parameter{parameter}*",
     "Options that match, with their values"},
    help_row("config|help", "server", "5.0.0"),
    {"config|resetstat", 2, Kind::kNode | kAdmin | kAnyTime, kNoKeys, config_resetstat_command,
     "server", "2.0.0", "", "Set INFO's counters back to zero",
     "request_policy:all_nodes response_policy:all_succeeded"},
    {"config|rewrite", 2, Kind::kSetting | kAdmin | kAnyTime | kShowsOptions, kNoKeys,
     config_rewrite_command, "server", "2.8.0", "",
     "Write the options in use to the configuration file",
     "request_policy:all_nodes response_policy:all_succeeded"},
    {"config|set", -4, Kind::kNode | kAdmin | kAnyTime | kSetsOptions, kNoKeys, config_set_command,
     "server", "2.0.0", "parameter_value{parameter value}*", "Change options while the server runs",
     "request_policy:all_nodes response_policy:all_succeeded"},
};

constexpr Command kHotKeysSubcommands[] = {
    {"hotkeys|get", 2, Kind::kNode | kAdmin | kNoScript, kNoKeys, hotkeys_get_command, "server",
     "8.6.0", "", "The keys that took most, so far",
     "nondeterministic_output request_policy:special response_policy:special"},
    help_row("hotkeys|help", "server", "8.6.1"),
    {"hotkeys|reset", 2, Kind::kNode | kAdmin | kNoScript, kNoKeys, hotkeys_reset_command, "server",
     "8.6.0", "", "Forget a measurement that has ended", "request_policy:special"},
    {"hotkeys|start", -2, Kind::kNode | kAdmin | kNoScript, kNoKeys, hotkeys_start_command,
     "server", "8.6.0",
     "metrics{count<integer> CPU? NET?}=METRICS k<integer>=COUNT? seconds<integer>=DURATION? "
     "ratio<integer>=SAMPLE?",
     "Begin a measurement", "request_policy:special"},
    {"hotkeys|stop", 2, Kind::kNode | kAdmin | kNoScript, kNoKeys, hotkeys_stop_command, "server",
     "8.6.0", "", "End the measurement, and keep its result", "request_policy:special"},
};

constexpr Command kLatencySubcommands[] = {
    {"latency|doctor", 2, Kind::kNode | kAdmin | kAnyTime, kNoKeys, latency_doctor_command,
     "server", "2.8.13", "", "A report on what was slow",
     "nondeterministic_output request_policy:all_nodes response_policy:special"},
    {"latency|graph", 3, Kind::kNode | kAdmin | kAnyTime, kNoKeys, latency_graph_command, "server",
     "2.8.13", "event", "The recent delays of one event, as a chart",
     "nondeterministic_output request_policy:all_nodes response_policy:special"},
    help_row("latency|help", "server", "2.8.13"),
    {"latency|histogram", -2, Kind::kNode | kAdmin | kAnyTime, kNoKeys, latency_histogram_command,
     "server", "7.0.0", "command?*", "How long commands took, as a distribution",
     "nondeterministic_output request_policy:all_nodes response_policy:special"},
    {"latency|history", 3, Kind::kNode | kAdmin | kAnyTime, kNoKeys, latency_history_command,
     "server", "2.8.13", "event", "The recent delays of one event",
     "nondeterministic_output request_policy:all_nodes response_policy:special"},
    {"latency|latest", 2, Kind::kNode | kAdmin | kAnyTime, kNoKeys, latency_latest_command,
     "server", "2.8.13", "", "The newest delay of every event",
     "nondeterministic_output request_policy:all_nodes response_policy:special"},
    {"latency|reset", -2, Kind::kNode | kAdmin | kAnyTime, kNoKeys, latency_reset_command, "server",
     "2.8.13", "event?*", "Forget delays, of all events or of some",
     "request_policy:all_nodes response_policy:agg_sum"},
};

constexpr uint64_t kMember = kAdmin | kNoScript | kNoMulti | kOfMembers | kAtOldFormat;

constexpr Command kMemberSubcommands[] = {
    {"member|add", -4, kWrite | kMember, kNoKeys, member_add_command, "cluster", "7.0.0",
     "id<integer> address LEARNER?",
     "Let a node join: a voter once it has caught up, or a permanent learner"},
    help_row("member|help", "cluster", "7.0.0"),
    {"member|list", 2, Kind::kSetting | kMember | kStale, kNoKeys, member_list_command, "cluster",
     "7.0.0", "", "Role, state and lag of every member"},
    {"member|move", 4, kWrite | kMember, kNoKeys, member_move_command, "cluster", "7.0.0",
     "id<integer> address", "Record a member's new address"},
    {"member|promote", 3, kWrite | kMember, kNoKeys, member_promote_command, "cluster", "7.0.0",
     "id<integer>", "Make a learner a voter once it has caught up"},
    {"member|remove", 3, kWrite | kMember, kNoKeys, member_remove_command, "cluster", "7.0.0",
     "id<integer>", "Take a node out of the cluster"},
    {"member|upgrade", 2, kWrite | kMember | kBlocking | kRaisesVersion, kNoKeys,
     member_upgrade_command, "cluster", "7.0.0", "",
     "Use what all members' builds support; older builds are refused from then on"},
};

constexpr Command kModuleSubcommands[] = {
    help_row("module|help", "server", "5.0.0"),
    {"module|list", 2, Kind::kFixed | kAdmin | kNoScript, kNoKeys, module_list_command, "server",
     "4.0.0", "", "The modules of Redis that are built in", "nondeterministic_output_order"},
};

constexpr Command kMemorySubcommands[] = {
    {"memory|doctor", 2, Kind::kNode | 0, kNoKeys, memory_doctor_command, "server", "4.0.0", "",
     "A report on memory use",
     "nondeterministic_output request_policy:all_shards response_policy:special"},
    help_row("memory|help", "server", "4.0.0"),
    {"memory|malloc-stats", 2, Kind::kNode | 0, kNoKeys, memory_malloc_stats_command, "server",
     "4.0.0", "", "The allocator's own report",
     "nondeterministic_output request_policy:all_shards response_policy:special"},
    {"memory|purge", 2, Kind::kNode | 0, kNoKeys, memory_purge_command, "server", "4.0.0", "",
     "Give free memory back to the system now",
     "request_policy:all_shards response_policy:all_succeeded"},
    {"memory|stats", 2, Kind::kNode | 0, kNoKeys, memory_stats_command, "server", "4.0.0", "",
     "Where the memory goes",
     "nondeterministic_output request_policy:all_shards response_policy:special"},
    {"memory|usage", -3, kReadOnly, keys_at(2, 2, 1, "RO"), memory_usage_command, "server", "4.0.0",
     "key count<integer>=SAMPLES?", "Bytes that a key and its value take"},
};

constexpr Command kSlowlogSubcommands[] = {
    {"slowlog|get", -2, Kind::kNode | kAdmin | kLoading | kStale, kNoKeys, slowlog_get_command,
     "server", "2.2.12", "count<integer>?", "The newest slow commands",
     "request_policy:all_nodes nondeterministic_output"},
    help_row("slowlog|help", "server", "6.2.0"),
    {"slowlog|len", 2, Kind::kNode | kAdmin | kLoading | kStale, kNoKeys, slowlog_len_command,
     "server", "2.2.12", "", "How many slow commands are kept",
     "request_policy:all_nodes response_policy:agg_sum nondeterministic_output"},
    {"slowlog|reset", 2, Kind::kNode | kAdmin | kLoading | kStale, kNoKeys, slowlog_reset_command,
     "server", "2.2.12", "", "Forget the slow commands",
     "request_policy:all_nodes response_policy:all_succeeded"},
};

constexpr Command kServerTable[] = {
    {"backup", 2, Kind::kCopy | kCopiesAllData | kAdmin | kNoScript | kNoAsyncLoading | kNoMulti,
     kNoKeys, backup_command, "server", "7.0.0", "path<string>",
     "Write a data directory that a server can start on"},
    {"bgrewriteaof", 1, Kind::kNode | kAdmin | kNoScript | kNoAsyncLoading, kNoKeys,
     bgrewriteaof_command, "server", "1.0.0", "", "Shorten the log in the background"},
    {"bgsave", -1, Kind::kCopy | kCopiesAllData | kAdmin | kNoScript | kNoAsyncLoading, kNoKeys,
     bgsave_command, "server", "1.0.0", "operation(SCHEDULE|CANCEL)?",
     "Write a snapshot in the background, or give it up"},
    {"command", -1, Kind::kFixed | kLoading | kStale, kNoKeys, command_command, "server", "2.8.13",
     "", "What commands there are, for clients", "nondeterministic_output_order", "connection",
     kCommandSubcommands},
    container("commandlog", "server", "8.1.0",
              "Commands that took long, or had a large request or reply", kCommandLogSubcommands),
    container("config", "server", "2.0.0", "Read and change options", kConfigSubcommands),
    {"debug", -2, Kind::kNode | kAdmin | kAnyTime | kKeyspaceWide, kNoKeys, debug_command, "server",
     "1.0.0", "", "Tools for tests of the server"},
    {"failover", -1, Kind::kNode | kAdmin | kNoScript | kStale | kAtOldFormat, kNoKeys,
     failover_command, "server", "6.2.0",
     "target{host port<integer> FORCE?}=TO? ABORT? milliseconds<integer>=TIMEOUT?",
     "Hand leadership over to another node"},
    container("hotkeys", "server", "8.6.0", "Which keys take most time or network traffic",
              kHotKeysSubcommands),
    {"info", -1, Kind::kNode | kLoading | kStale | kShowsOptions, kNoKeys, info_command, "server",
     "1.0.0", "section?*", "The server's state and counters, by section",
     "nondeterministic_output request_policy:all_shards response_policy:special", "dangerous"},
    {"lastsave", 1, Kind::kNode | kLoading | kStale | kFast, kNoKeys, lastsave_command, "server",
     "1.0.0", "", "When the newest snapshot was written, as a Unix time", "nondeterministic_output",
     "admin dangerous"},
    container("latency", "server", "2.8.13", "What was slow, and when", kLatencySubcommands),
    {"lolwut", -1, Kind::kFixed | kReadOnly | kFast, kNoKeys, lolwut_command, "server", "5.0.0",
     "version<integer>=VERSION?", "kvorum's release, and the Redis release that it announces"},
    container("member", "cluster", "7.0.0", "The cluster's members", kMemberSubcommands),
    container("memory", "server", "4.0.0", "What takes memory", kMemorySubcommands),
    container("module", "server", "4.0.0", "For tools that ask; no module can be loaded",
              kModuleSubcommands),
    {"monitor", 1, Kind::kNode | kAdmin | kAnyTime, kNoKeys, monitor_command, "server", "1.0.0", "",
     "Watch all commands as they arrive"},
    {"save", 1, Kind::kCopy | kCopiesAllData | kAdmin | kNoScript | kNoAsyncLoading | kNoMulti,
     kNoKeys, save_command, "server", "1.0.0", "", "Write a snapshot and wait for it"},
    {"shutdown", -1, Kind::kNode | kAdmin | kAnyTime | kNoMulti | kAllowBusy | kShutsDown, kNoKeys,
     shutdown_command, "server", "1.0.0",
     "nosave_save(NOSAVE|SAVE)? NOW? FORCE? SAFE? FAILOVER? ABORT?", "Stop the server"},
    container("slowlog", "server", "2.2.12", "Commands that took long", kSlowlogSubcommands),
    {"time", 1, Kind::kTime | kLoading | kStale | kFast | kNoEffect, kNoKeys, time_command,
     "server", "2.6.0", "", "The server's clock: seconds and microseconds",
     "nondeterministic_output"},
};

}  // namespace

std::span<const Command> server_commands() { return kServerTable; }

}  // namespace kvorum::server
