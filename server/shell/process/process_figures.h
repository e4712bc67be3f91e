// What the system and the allocator say of this process, for INFO and MEMORY. Belongs to the loop.
#pragma once

#include "server/engine/host/host.h"

namespace kvorum::server {

// Does not set what only the server knows: network, executable, configuration file.
ProcessFigures read_process_figures();

}  // namespace kvorum::server
