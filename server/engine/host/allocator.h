// What a node asks the memory allocator, to defragment and to stay within memory-limit. Belongs to
// the loop.
#pragma once

#include <algorithm>
#include <cstdint>

namespace kvorum::server {

struct HeapUse {
  uint64_t allocated_bytes = 0;
  uint64_t active_bytes = 0;  // of all pages that hold any of them

  [[nodiscard]] uint64_t wasted_bytes() const {
    return active_bytes - std::min(active_bytes, allocated_bytes);
  }
};

class Allocator {
 public:
  virtual ~Allocator() = default;

  // May be a few milliseconds old, unless this thread has taken or freed much since.
  virtual HeapUse use() = 0;
  // What the calling thread has allocated, less what it has freed. Costs next to nothing.
  virtual int64_t taken_bytes() = 0;
  // Whether replacing the block by a copy helps to empty a page. See storage::Relocation.
  virtual bool worth_moving(const void* block) = 0;
  // Turn it on while blocks move. A cache would give each copy the place that the last one has
  // left.
  virtual void bypass_cache(bool bypass) = 0;
};

}  // namespace kvorum::server
