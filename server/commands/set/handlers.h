// The handlers of the set commands, for table.cc. Each has its syntax above its definition.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

// change.cc
void sadd_command(CommandContext& context);
void smove_command(CommandContext& context);
void spop_command(CommandContext& context);
void srem_command(CommandContext& context);

// combine.cc
void sdiff_command(CommandContext& context);
void sdiffstore_command(CommandContext& context);
void sinter_command(CommandContext& context);
void sintercard_command(CommandContext& context);
void sunioncard_command(CommandContext& context);
void sdiffcard_command(CommandContext& context);
void sinterstore_command(CommandContext& context);
void sunion_command(CommandContext& context);
void sunionstore_command(CommandContext& context);

// read.cc
void scard_command(CommandContext& context);
void sismember_command(CommandContext& context);
void smembers_command(CommandContext& context);
void smismember_command(CommandContext& context);
void srandmember_command(CommandContext& context);
void sscan_command(CommandContext& context);

}  // namespace kvorum::server
