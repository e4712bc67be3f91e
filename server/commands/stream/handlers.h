// The handlers of the stream commands; table.cc has their rows. They run on the loop.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

void xack_command(CommandContext& context);
void xackdel_command(CommandContext& context);
void xadd_command(CommandContext& context);
void xautoclaim_command(CommandContext& context);
void xcfgset_command(CommandContext& context);
void xclaim_command(CommandContext& context);
void xdel_command(CommandContext& context);
void xdelex_command(CommandContext& context);
void xgroup_create_command(CommandContext& context);
void xgroup_createconsumer_command(CommandContext& context);
void xgroup_delconsumer_command(CommandContext& context);
void xgroup_destroy_command(CommandContext& context);
void xgroup_setid_command(CommandContext& context);
void xidmprecord_command(CommandContext& context);
void xinfo_consumers_command(CommandContext& context);
void xinfo_groups_command(CommandContext& context);
void xinfo_stream_command(CommandContext& context);
void xlen_command(CommandContext& context);
void xnack_command(CommandContext& context);
void xpending_command(CommandContext& context);
void xrange_command(CommandContext& context);
void xread_command(CommandContext& context);
void xreadgroup_command(CommandContext& context);
void xrevrange_command(CommandContext& context);
void xsetid_command(CommandContext& context);
void xtrim_command(CommandContext& context);

}  // namespace kvorum::server
