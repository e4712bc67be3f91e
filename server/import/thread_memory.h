// The allocator's memory counter for one thread. Unlike the process-wide one, it is cheap enough to
// read after every command. Any thread.
#pragma once

#include <cstdint>

namespace kvorum::server {

// What this thread has allocated, less what it has freed. 0 in a program without jemalloc.
[[nodiscard]] uint64_t thread_allocated_bytes();

}  // namespace kvorum::server
