// The handlers of the search commands, for table.cc. Each has its syntax above its definition.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

// definitions.cc; the first two serve the forms with IFNX and IFX too
void ft_create_command(CommandContext& context);
void ft_dropindex_command(CommandContext& context);
void ft_list_command(CommandContext& context);

// info.cc
void ft_info_command(CommandContext& context);

// search.cc
void ft_search_command(CommandContext& context);

}  // namespace kvorum::server
