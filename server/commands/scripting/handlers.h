// The handlers of the commands for scripts and functions, by file.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

class InfoLines;

// eval.cc, for the _RO forms too
void eval_command(CommandContext& context);
void evalsha_command(CommandContext& context);
void fcall_command(CommandContext& context);

// function.cc
void function_delete_command(CommandContext& context);
void function_dump_command(CommandContext& context);
void function_flush_command(CommandContext& context);
void function_list_command(CommandContext& context);
void function_load_command(CommandContext& context);
void function_restore_command(CommandContext& context);
void function_stats_command(CommandContext& context);

// script.cc
void function_kill_command(CommandContext& context);
void script_debug_command(CommandContext& context);
void script_exists_command(CommandContext& context);
void script_flush_command(CommandContext& context);
void script_kill_command(CommandContext& context);
void script_load_command(CommandContext& context);
void script_show_command(CommandContext& context);

// scripts.cc, for INFO memory
void write_script_memory(Node& node, InfoLines& lines);

}  // namespace kvorum::server
