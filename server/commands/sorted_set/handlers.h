// The handlers of the commands on sorted sets, for table.cc. Each has its syntax above its
// definition.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

// block.cc
void bzmpop_command(CommandContext& context);
void bzpopmax_command(CommandContext& context);
void bzpopmin_command(CommandContext& context);

// change.cc
void zadd_command(CommandContext& context);
void zincrby_command(CommandContext& context);
void zrem_command(CommandContext& context);
void zremrangebylex_command(CommandContext& context);
void zremrangebyrank_command(CommandContext& context);
void zremrangebyscore_command(CommandContext& context);

// combine.cc
void zdiff_command(CommandContext& context);
void zdiffstore_command(CommandContext& context);
void zinter_command(CommandContext& context);
void zintercard_command(CommandContext& context);
void zinterstore_command(CommandContext& context);
void zunion_command(CommandContext& context);
void zunionstore_command(CommandContext& context);

// pop.cc
void zmpop_command(CommandContext& context);
void zpopmax_command(CommandContext& context);
void zpopmin_command(CommandContext& context);

// range.cc
void zrange_command(CommandContext& context);
void zrangebylex_command(CommandContext& context);
void zrangebyscore_command(CommandContext& context);
void zrangestore_command(CommandContext& context);
void zrevrange_command(CommandContext& context);
void zrevrangebylex_command(CommandContext& context);
void zrevrangebyscore_command(CommandContext& context);

// read.cc
void zcard_command(CommandContext& context);
void zcount_command(CommandContext& context);
void zlexcount_command(CommandContext& context);
void zmscore_command(CommandContext& context);
void zrandmember_command(CommandContext& context);
void zrank_command(CommandContext& context);
void zrevrank_command(CommandContext& context);
void zscan_command(CommandContext& context);
void zscore_command(CommandContext& context);

}  // namespace kvorum::server
