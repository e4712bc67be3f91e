// What the system and the allocator say of this process, for INFO and MEMORY. Belongs to the loop.
#pragma once

#include <string>

#include "server/engine/host/host.h"

namespace kvorum::server {

// Does not set what only the server knows: network, executable, configuration file.
ProcessFigures read_process_figures();
// See Host.
void purge_allocator();
std::string read_allocator_report();

}  // namespace kvorum::server
