// The handlers of the list commands, for table.cc. Each has its syntax above its definition.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

// block.cc
void blmove_command(CommandContext& context);
void blmpop_command(CommandContext& context);
void blpop_command(CommandContext& context);
void brpop_command(CommandContext& context);
void brpoplpush_command(CommandContext& context);

// change.cc
void linsert_command(CommandContext& context);
void lrem_command(CommandContext& context);
void lset_command(CommandContext& context);
void ltrim_command(CommandContext& context);

// ends.cc
void lmove_command(CommandContext& context);
void lmovem_command(CommandContext& context);
void lmpop_command(CommandContext& context);
void lpop_command(CommandContext& context);
void lpush_command(CommandContext& context);
void lpushx_command(CommandContext& context);
void rpop_command(CommandContext& context);
void rpoplpush_command(CommandContext& context);
void rpush_command(CommandContext& context);
void rpushx_command(CommandContext& context);

// read.cc
void lindex_command(CommandContext& context);
void llen_command(CommandContext& context);
void lpos_command(CommandContext& context);
void lrange_command(CommandContext& context);

}  // namespace kvorum::server
