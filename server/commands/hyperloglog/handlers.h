// The handlers of the commands on HyperLogLogs, for table.cc. Each has its syntax above its
// definition.
#pragma once

#include "server/engine/command/command.h"
#include "storage/keyspace/entry.h"

namespace kvorum::server {

// count.cc
void pfadd_command(CommandContext& context);
void pfcount_command(CommandContext& context);
void pfmerge_command(CommandContext& context);

// debug.cc
void pfdebug_command(CommandContext& context);
void pfselftest_command(CommandContext& context);

// True, with the error answered, if the entry exists and is no HyperLogLog.
[[nodiscard]] bool refuse_no_sketch(CommandContext& context, const storage::Entry* entry);
void reply_damaged_sketch(CommandContext& context);

}  // namespace kvorum::server
