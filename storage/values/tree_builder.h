// Bulk-loads a tree from rows (encoded collection elements), leaf by leaf. Several times faster
// than inserting them, which searches for each row and splits each leaf. Pure, any thread.
#pragma once

#include <string_view>

#include "storage/values/allocation_size.h"
#include "storage/values/tree.h"

namespace kvorum::storage {

// The memory that a leaf with rows of this size takes for each of their bytes.
[[nodiscard]] inline float leaf_cost(size_t bytes) {
  const size_t memory = allocation_bytes(sizeof(TreeNode) + bytes) + sizeof(TreeNode::Child);
  return static_cast<float>(memory) / static_cast<float>(bytes);
}

// Returns false and leaves the tree empty if the rows must be inserted one by one: for Order::kHash
// if names may repeat, hashes cluster or there are too many rows; for Order::kScore if the rows are
// not sorted. REQUIRES: the order is not kName. The tree is empty, unless its order is kPlace.
[[nodiscard]] bool build_tree(std::string_view rows, Tree& tree);

}  // namespace kvorum::storage
