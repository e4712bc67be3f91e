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
// The allocator gives freed memory back to the system within this time. Call it before other
// threads allocate.
void set_allocator_delay(int64_t delay_ms);

}  // namespace kvorum::server
