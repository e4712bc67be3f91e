// Asks the processor for memory that will be read soon. Any thread.
#pragma once

namespace kvorum::base {

// Use this instead of the bare builtin: GCC drops calls of a function that only prefetches, as it
// has no side effect. The empty asm statement counts as one.
inline void prefetch(const void* address) {
  __builtin_prefetch(address);
  asm volatile("");
}

}  // namespace kvorum::base
