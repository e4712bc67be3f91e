// The nodes of a tree, for tree.h and elements.h only.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace kvorum::storage {

struct TreeNode {
  struct Child {
    TreeNode* node;
    // Nothing to the left of the child has this key or a higher one. Of a node's first child it
    // means nothing.
    uint64_t least;
    uint64_t rows;
  };

  std::atomic<uint32_t> references{1};
  uint32_t bytes = 0;     // in use, behind this header: packed rows, or children
  uint32_t capacity = 0;  // behind this header
  uint16_t count = 0;     // rows or children
  uint8_t level = 0;      // 0: a leaf
  uint8_t stride = 0;     // of a leaf: as RowRun::stride(), or 0

  [[nodiscard]] char* data() { return reinterpret_cast<char*>(this + 1); }
  [[nodiscard]] std::string_view contents() { return {data(), bytes}; }
  [[nodiscard]] Child* children() { return reinterpret_cast<Child*>(this + 1); }
  [[nodiscard]] bool shared() const { return references.load(std::memory_order_acquire) > 1; }
};
static_assert(sizeof(TreeNode) == 16);

}  // namespace kvorum::storage
