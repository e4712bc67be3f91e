// The commands on Bloom filters. Their errors are Redis's, also those without "ERR". Belongs to the
// loop.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

// add.cc
void bf_reserve_command(CommandContext& context);
void bf_add_command(CommandContext& context);
void bf_madd_command(CommandContext& context);
void bf_insert_command(CommandContext& context);

// read.cc
void bf_exists_command(CommandContext& context);
void bf_mexists_command(CommandContext& context);
void bf_card_command(CommandContext& context);
void bf_info_command(CommandContext& context);
void bf_debug_command(CommandContext& context);

// chunks.cc
void bf_scandump_command(CommandContext& context);
void bf_loadchunk_command(CommandContext& context);

}  // namespace kvorum::server
