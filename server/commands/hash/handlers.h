// The handlers of the hash commands, for table.cc. Each has its syntax above its definition.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

// change.cc
void hdel_command(CommandContext& context);
void hincrby_command(CommandContext& context);
void hincrbyfloat_command(CommandContext& context);
void hmset_command(CommandContext& context);
void hset_command(CommandContext& context);
void hsetnx_command(CommandContext& context);

// expiry.cc
void hexpire_command(CommandContext& context);
void hexpireat_command(CommandContext& context);
void hexpiretime_command(CommandContext& context);
void hgetdel_command(CommandContext& context);
void hgetex_command(CommandContext& context);
void hpersist_command(CommandContext& context);
void hpexpire_command(CommandContext& context);
void hpexpireat_command(CommandContext& context);
void hpexpiretime_command(CommandContext& context);
void hpttl_command(CommandContext& context);
void hsetex_command(CommandContext& context);
void httl_command(CommandContext& context);

// read.cc
void hexists_command(CommandContext& context);
void hget_command(CommandContext& context);
void hgetall_command(CommandContext& context);
void hkeys_command(CommandContext& context);
void hlen_command(CommandContext& context);
void hmget_command(CommandContext& context);
void hrandfield_command(CommandContext& context);
void hscan_command(CommandContext& context);
void hstrlen_command(CommandContext& context);
void hvals_command(CommandContext& context);

}  // namespace kvorum::server
