// The handlers behind table.cc; the syntax of each stands where it is defined.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

// command.cc
void command_command(CommandContext& context);
void command_count_command(CommandContext& context);
void command_docs_command(CommandContext& context);
void command_info_command(CommandContext& context);
void command_list_command(CommandContext& context);

// command_keys.cc
void command_getkeys_command(CommandContext& context);
void command_getkeysandflags_command(CommandContext& context);

// command_log.cc
void commandlog_get_command(CommandContext& context);
void commandlog_len_command(CommandContext& context);
void commandlog_reset_command(CommandContext& context);
void slowlog_get_command(CommandContext& context);
void slowlog_len_command(CommandContext& context);
void slowlog_reset_command(CommandContext& context);

// config.cc
void config_get_command(CommandContext& context);
void config_resetstat_command(CommandContext& context);
void config_rewrite_command(CommandContext& context);
void config_set_command(CommandContext& context);

// debug.cc
void debug_command(CommandContext& context);

// hotkeys.cc
void hotkeys_get_command(CommandContext& context);
void hotkeys_reset_command(CommandContext& context);
void hotkeys_start_command(CommandContext& context);
void hotkeys_stop_command(CommandContext& context);

// info_command.cc
void info_command(CommandContext& context);

// latency_graph.cc
void latency_graph_command(CommandContext& context);

// memory.cc
void memory_doctor_command(CommandContext& context);
void memory_malloc_stats_command(CommandContext& context);
void memory_purge_command(CommandContext& context);
void memory_stats_command(CommandContext& context);
void memory_usage_command(CommandContext& context);

// module.cc
void module_list_command(CommandContext& context);

// observe.cc
void latency_doctor_command(CommandContext& context);
void latency_histogram_command(CommandContext& context);
void latency_history_command(CommandContext& context);
void latency_latest_command(CommandContext& context);
void latency_reset_command(CommandContext& context);
void monitor_command(CommandContext& context);

// persistence.cc
void backup_command(CommandContext& context);
void bgrewriteaof_command(CommandContext& context);
void bgsave_command(CommandContext& context);
void lastsave_command(CommandContext& context);
void save_command(CommandContext& context);
void shutdown_command(CommandContext& context);

// words.cc
void lolwut_command(CommandContext& context);
void time_command(CommandContext& context);

// replconf.cc
void any_replconf_command(CommandContext& context);

}  // namespace kvorum::server
