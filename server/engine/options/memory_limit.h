// Fits a node into a container's memory: the option memory-limit. Pure functions, any thread.
#pragma once

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

// Sets the defaults of maxmemory and of the buffers, for those that were not given. An error if the
// limit is too small for a node, or for the given maxmemory.
[[nodiscard]] absl::Status apply_memory_limit(OptionTable& options);

// memory-limit without the fixed part: what the data and the buffers share. 0: there is no limit.
[[nodiscard]] uint64_t usable_memory(const Options& options);
[[nodiscard]] bool exceeds_own_limit(const Options& options, uint64_t maxmemory);
// The default of maxmemory for so much usable memory.
[[nodiscard]] uint64_t fitting_maxmemory(uint64_t usable_bytes);
// A smaller one, with room for the data twice. Regions prefer it.
[[nodiscard]] uint64_t maxmemory_fitting_twice(uint64_t usable_bytes);
// The least usable memory for which maxmemory_fitting_twice() gives so much.
[[nodiscard]] uint64_t least_usable_memory_for(uint64_t fitting_bytes);

// Whether this node, and every member that it knows, could start with this maxmemory. The start,
// CONFIG SET and edits of files all go by this.
[[nodiscard]] absl::Status check_maxmemory(const Options& options, uint64_t maxmemory);

// Sizes of the heap's pages in use. At a node with so much usable memory.
struct HeapMarks {
  uint64_t tight_bytes;  // above it, work that frees memory comes before clients
  uint64_t full_bytes;   // the rest is for the allocator's tables, and for pages just freed
};
[[nodiscard]] HeapMarks heap_marks(uint64_t usable_bytes);
// REQUIRES: there is a memory-limit.
[[nodiscard]] inline HeapMarks heap_marks(const Options& options) {
  return heap_marks(usable_memory(options));
}

// How long the allocator may keep freed memory, which counts against the limit. Nullopt: as usual.
[[nodiscard]] std::optional<int64_t> allocator_delay_ms(const Options& options);

// The default of a buffer's or a write's limit at a node with so much usable memory.
[[nodiscard]] std::string default_for_memory(const Option& option, uint64_t usable_bytes);

}  // namespace kvorum::server
