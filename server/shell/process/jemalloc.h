// All that the server asks and tells jemalloc while it runs. Where a sanitizer has replaced it,
// these do nothing. Belongs to the loop, unless it says otherwise.
#pragma once

#include <cstdint>
#include <string>

#include "server/engine/host/host.h"

namespace kvorum::server {

// See Host for these three. Any thread may purge.
Allocator* process_allocator();
void purge_allocator(bool may_wait);
std::string read_allocator_report();

void add_allocator_figures(ProcessFigures& figures);
// The allocator gives freed memory back to the system within this time. Call it before other
// threads allocate.
void set_allocator_delay(int64_t delay_ms);
// For each thread that makes entries. With an arena of its own it could not reuse the pages that
// the loop frees, nor the loop its pages.
void use_arena_of_loop();

}  // namespace kvorum::server
