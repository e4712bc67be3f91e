// The memory of short entries that were replaced, kept for the next ones. A commit frees hundreds
// of entries at once, which lie all over the heap and have left the processor's cache. The
// allocator would wait for memory several times for each; the pool does not look at a block before
// it gives it out again, and prefetches it then. Belongs to the node's loop.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <new>
#include <span>
#include <vector>

#include "base/prefetch.h"
#include "base/sanitizers.h"
#include "storage/values/allocation_size.h"

namespace kvorum::storage {

class EntryPool {
 public:
  // Names the size of a block. 0: such blocks are not kept.
  using SizeClass = uint8_t;
  // Nothing is pooled under AddressSanitizer, as that would hide a use after free.
  static constexpr size_t kMaxBlockBytes = base::kAddressSanitizer ? 0 : 512;
  static constexpr size_t kMaxBytesOfClass = size_t{256} << 10;

  // The size to allocate for an entry, rounded up so that any entry of its class can reuse it.
  static constexpr size_t block_bytes(size_t bytes) {
    return bytes <= kMaxBlockBytes ? allocation_bytes(bytes) : bytes;
  }
  static constexpr SizeClass class_of(size_t bytes) {
    return bytes <= kMaxBlockBytes ? static_cast<SizeClass>(allocation_bytes(bytes) / kStep) : 0;
  }

  EntryPool() = default;
  EntryPool(const EntryPool&) = delete;
  EntryPool& operator=(const EntryPool&) = delete;
  ~EntryPool() { clear(); }

  // As from operator new(block_bytes(bytes)).
  [[nodiscard]] void* allocate(size_t bytes) {
    const SizeClass size_class = class_of(bytes);
    std::vector<void*>& blocks = blocks_[size_class];
    if (blocks.empty()) return ::operator new(block_bytes(bytes));
    if (taken_[size_class]++ % kPrefetched == 0) prefetch_last(blocks, bytes);
    void* block = blocks.back();
    blocks.pop_back();
    return block;
  }
  // REQUIRES: size_class != 0.
  void free(void* block, SizeClass size_class) {
    std::vector<void*>& blocks = blocks_[size_class];
    const size_t bytes = size_class * kStep;
    if (blocks.size() * bytes >= kMaxBytesOfClass) return ::operator delete(block, bytes);
    blocks.push_back(block);
  }
  // Gives all blocks back to the allocator.
  void clear() {
    for (size_t size_class = 0; size_class < blocks_.size(); ++size_class) {
      const size_t bytes = size_class * kStep;
      for (void* block : blocks_[size_class]) ::operator delete(block, bytes);
      blocks_[size_class] = std::vector<void*>();
    }
  }

 private:
  static constexpr size_t kStep = 16;
  static constexpr size_t kClasses = kMaxBlockBytes / kStep + 1;
  // Blocks are prefetched in batches: a prefetch stalls on a TLB miss, and only consecutive
  // prefetches overlap those stalls.
  static constexpr size_t kPrefetched = 32;

  static void prefetch_last(const std::vector<void*>& blocks, size_t bytes) {
    for (const void* block : std::span(blocks).last(std::min(blocks.size(), kPrefetched))) {
      base::prefetch(block);
      base::prefetch(static_cast<const char*>(block) + bytes - 1);
    }
  }

  std::array<std::vector<void*>, kClasses> blocks_;
  std::array<uint8_t, kClasses> taken_{};  // wraps around
};

}  // namespace kvorum::storage
