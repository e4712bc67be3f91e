// Asks the processor for memory that will be read soon. Any thread.
#pragma once

#include <cstddef>

namespace kvorum::base {

// Use this instead of the bare builtin: GCC drops calls of a function that only prefetches, as it
// has no side effect. The empty asm statement counts as one.
inline void prefetch(const void* address) {
  __builtin_prefetch(address);
  asm volatile("");
}

// Asks for all cache lines of the bytes at once.
inline void prefetch_bytes(const void* address, size_t bytes) {
  constexpr size_t kLineBytes = 64;
  const char* const first = static_cast<const char*>(address);
  for (size_t at = 0; at < bytes; at += kLineBytes) prefetch(first + at);
  if (bytes != 0) prefetch(first + bytes - 1);
}

}  // namespace kvorum::base
