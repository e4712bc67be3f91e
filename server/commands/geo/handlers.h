// The handlers of the commands on positions, for table.cc. Each has its syntax above its
// definition.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

// points.cc
void geoadd_command(CommandContext& context);
void geodist_command(CommandContext& context);
void geohash_command(CommandContext& context);
void geopos_command(CommandContext& context);

// search.cc; the first two serve their _RO forms too
void georadius_command(CommandContext& context);
void georadiusbymember_command(CommandContext& context);
void geosearch_command(CommandContext& context);
void geosearchstore_command(CommandContext& context);

}  // namespace kvorum::server
