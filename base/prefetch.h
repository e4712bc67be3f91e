// Asks the processor for memory that will be read soon. Any thread.
#pragma once

namespace kvorum::base {

// Use this, never the builtin alone: GCC takes a function that only prefetches for one without an
// effect, and drops the calls of it. The empty statement is such an effect.
inline void prefetch(const void* address) {
  __builtin_prefetch(address);
  asm volatile("");
}

}  // namespace kvorum::base
