// Keeps a key that is larger than maxmemory out of a cache: all other keys would be evicted for it,
// and then that key too. Belongs to the loop.
#pragma once

#include "server/engine/command/command.h"

namespace kvorum::server {

// Call it after the command's handler, when the sizes of its keys are known. See KeyAccess::refuse.
void refuse_oversized_keys(CommandContext& context);

}  // namespace kvorum::server
