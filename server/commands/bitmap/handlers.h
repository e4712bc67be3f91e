// The handlers of the commands on bits, for table.cc. Each has its syntax above its definition.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

// read.cc
void bitcount_command(CommandContext& context);
void bitpos_command(CommandContext& context);
void getbit_command(CommandContext& context);

// change.cc
void bitop_command(CommandContext& context);
void setbit_command(CommandContext& context);

// field.cc
void bitfield_command(CommandContext& context);
void bitfield_ro_command(CommandContext& context);

}  // namespace kvorum::server
