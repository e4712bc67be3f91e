// The vectors of one document, at an address that stays. A long vector in a hash is not copied: the
// block shares the tree's leaf in which it lies. Any thread may drop a block.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>

#include "base/long_work.h"
#include "storage/values/allocation_size.h"
#include "storage/values/tree.h"

namespace kvorum::search {

class VectorBlock {
 public:
  // No vector.
  VectorBlock() = default;
  static VectorBlock copy_of(std::string_view vectors) {
    VectorBlock block;
    if (vectors.empty()) return block;
    block.copy_ = std::make_unique_for_overwrite<char[]>(vectors.size());
    base::copy_long(block.copy_.get(), vectors);
    block.vectors_ = {block.copy_.get(), vectors.size()};
    return block;
  }
  // For the value of a hash's field.
  static VectorBlock of_value(const storage::Elements::Place& place) {
    // A graph keeps the blocks of removed vectors, and with them the leaf's other fields.
    constexpr size_t kMostLeafPerVector = 4;
    VectorBlock block;
    block.vectors_ = place.row().value;
    block.leaf_ = storage::Tree::share_leaf(place);
    if (block.is_shared() && block.leaf_->capacity <= kMostLeafPerVector * block.vectors_.size())
      return block;
    return copy_of(block.vectors_);
  }

  [[nodiscard]] std::string_view view() const { return vectors_; }
  [[nodiscard]] bool is_shared() const { return leaf_ != nullptr; }
  // All that it keeps allocated.
  [[nodiscard]] size_t held_bytes() const {
    if (is_shared()) return sizeof(storage::TreeNode) + leaf_->capacity;
    return vectors_.empty() ? 0 : storage::allocation_bytes(vectors_.size());
  }
  // While the key has this value, the keyspace counts a shared leaf.
  [[nodiscard]] size_t own_bytes() const { return is_shared() ? 0 : held_bytes(); }

 private:
  std::string_view vectors_;
  std::unique_ptr<char[]> copy_;
  storage::Tree::SharedLeaf leaf_;
};

}  // namespace kvorum::search
