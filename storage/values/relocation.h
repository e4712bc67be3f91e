// Defragmentation, as the owners of memory see it: they ask about each of their blocks, and replace
// those that lie in nearly empty pages by copies. Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <functional>
#include <new>

namespace kvorum::storage {

struct Relocation {
  // Asks and counts. After true, the caller moves the block.
  [[nodiscard]] bool wants(const void* block, size_t bytes) {
    const bool moves = worth_moving(block);
    ++(moves ? moved_blocks : kept_blocks);
    seen_bytes += bytes;
    return moves;
  }
  // For plain bytes from operator new(bytes).
  template <typename Block>
  void relocate(Block*& block, size_t bytes) {
    if (!wants(block, bytes)) return;
    void* copy = std::memcpy(::operator new(bytes), block, bytes);
    ::operator delete(block, bytes);
    block = static_cast<Block*>(copy);
  }

  // Of a block below a page, any address in it will do.
  std::function<bool(const void* block)> worth_moving;
  uint64_t moved_blocks = 0, kept_blocks = 0;
  uint64_t moved_keys = 0, kept_keys = 0;
  uint64_t seen_bytes = 0;
};

}  // namespace kvorum::storage
