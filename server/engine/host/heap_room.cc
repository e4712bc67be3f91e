#include "server/engine/host/heap_room.h"

#include <algorithm>

#include "server/engine/host/allocator.h"
#include "server/engine/host/memory_budget.h"
#include "server/engine/options/memory_limit.h"

namespace kvorum::server {

bool HeapRoom::has(uint64_t bytes, uint64_t extra_bytes) const {
  if (host_.allocator() == nullptr) return true;
  // The pages that an earlier command has just freed still count against the limit.
  host_.release_free_memory(/*may_wait=*/false);
  return host_.allocator()->use().active_bytes + bytes <=
         heap_marks(options_).full_bytes + extra_bytes;
}

bool HeapRoom::make(uint64_t bytes, uint64_t extra_bytes, int64_t least_idle_us) {
  if (has(bytes, extra_bytes)) return true;
  if (bytes > heap_marks(options_).full_bytes + extra_bytes) return false;  // nothing would help
  spare_.free_idle_buffers();
  while (!has(bytes, extra_bytes)) {
    if (!spare_.free_cursor(least_idle_us)) return false;
  }
  return true;
}

bool HeapRoom::has_grown_tight() {
  Allocator* const allocator = options_.memory_limit == 0 ? nullptr : host_.allocator();
  if (allocator == nullptr) return false;
  const int64_t taken = allocator->taken_bytes();
  least_taken_bytes_ = std::min(least_taken_bytes_, taken);
  if (!MemoryBudget::is_notable(static_cast<uint64_t>(taken - least_taken_bytes_), options_))
    return false;
  least_taken_bytes_ = taken;
  return allocator->use().active_bytes > heap_marks(options_).tight_bytes;
}

}  // namespace kvorum::server
