// The memory that one command takes while it runs, such as a table of members. Without memory-limit
// there is always room. Belongs to the loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "server/engine/host/memory_budget.h"
#include "server/engine/node.h"
#include "server/engine/options/memory_limit.h"

namespace kvorum::server {

inline constexpr char kNoRoomToWork[] =
    "OOM the command needs more memory than is left of memory-limit";

// For a short record that adds so much data. Every member has to hold it, so the smallest decides,
// unless that one is too small for maxmemory anyway.
[[nodiscard]] inline bool has_room_for_value(Node& node, uint64_t bytes) {
  const Options& options = node.options().values();
  if (node.clock().replays()) return true;
  const auto fits = [&](uint64_t usable) {
    return usable == 0 ||
           node.used_bytes() + bytes <=
               std::max(heap_marks(usable).tight_bytes, options.maxmemory) + usable / 50;
  };
  const uint64_t smallest = options.smallest_member.usable_bytes;
  return fits(usable_memory(options)) && (options.maxmemory > smallest || fits(smallest));
}

class WorkingMemory {
 public:
  explicit WorkingMemory(Node& node) : node_(node) {}

  // Call it before allocating. Small amounts add up. False, also from then on: there is no room.
  [[nodiscard]] bool take(uint64_t bytes) {
    const Options& options = node_.options().values();
    unchecked_bytes_ += bytes;
    // What a source or a file has run must have the same effect here.
    if (!exhausted_ && MemoryBudget::is_notable(unchecked_bytes_, options) &&
        !node_.clock().replays()) {
      exhausted_ =
          !MemoryBudget::has_room(std::exchange(unchecked_bytes_, 0), node_.host(), options);
    }
    return !exhausted_;
  }
  // Appends the element, unless the vector has no room to grow.
  template <typename Element>
  bool append(std::vector<Element>& elements, const Element& element) {
    if (elements.size() == elements.capacity() && !take(2 * elements.size() * sizeof(Element)))
      return false;
    elements.push_back(element);
    return true;
  }
  // If so, the command's result is not whole, and it has to answer kNoRoomToWork.
  [[nodiscard]] bool exhausted() const { return exhausted_; }

 private:
  Node& node_;
  uint64_t unchecked_bytes_ = 0;
  bool exhausted_ = false;
};

}  // namespace kvorum::server
