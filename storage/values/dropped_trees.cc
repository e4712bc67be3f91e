#include "storage/values/dropped_trees.h"

#include <utility>

namespace kvorum::storage {

namespace {

// A few nodes: to queue them would cost as much as to free them.
constexpr size_t kFreedAtOnceBytes = size_t{8} << 10;

}  // namespace

void DroppedTrees::add(Tree tree) {
  if (tree.memory_bytes() <= kFreedAtOnceBytes) return;
  const std::lock_guard lock(mutex_);
  bytes_ += tree.memory_bytes();
  trees_.push_back(std::move(tree));
}

bool DroppedTrees::free(size_t max) {
  const std::lock_guard lock(mutex_);
  while (!trees_.empty() && max > 0) {
    Tree& tree = trees_.back();
    const size_t before = tree.memory_bytes();
    const bool more = tree.release(max);
    bytes_ -= more ? before - tree.memory_bytes() : before;
    if (more) return true;
    trees_.pop_back();
    max /= 2;  // how much of it was used is not known
  }
  return !trees_.empty();
}

size_t DroppedTrees::memory_bytes() const {
  const std::lock_guard lock(mutex_);
  return bytes_;
}

size_t DroppedTrees::size() const {
  const std::lock_guard lock(mutex_);
  return trees_.size();
}

}  // namespace kvorum::storage
