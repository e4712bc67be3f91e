// For work that frees about as much memory as it takes, but in blocks of other sizes. Until the
// allocator gives the freed pages back to the system, they count against a container's limit.
#pragma once

#include <cstddef>

namespace kvorum::base {

// Says how pages are given back. Call it before other threads start.
void set_page_release(void (*release)());
// Any thread. Does nothing unless set_page_release() was called.
void release_freed_pages();
// Long records and commands are copied faster than the allocator gives back the last copy's pages.
inline void release_freed_pages_before_copy(size_t bytes) {
  constexpr size_t kLongBytes = 4 << 20;
  if (bytes >= kLongBytes) release_freed_pages();
}

}  // namespace kvorum::base
