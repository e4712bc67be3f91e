// Large trees of a keyspace that nobody holds any more. To free one at once would stop the loop for
// long, so they wait here and are freed a slice at a time. Any thread.
#pragma once

#include <cstddef>
#include <mutex>
#include <vector>

#include "storage/values/tree.h"

namespace kvorum::storage {

class DroppedTrees {
 public:
  // Destroys the tree now if it is small.
  void add(Tree tree);
  // Frees up to `max` nodes. True: there are more.
  bool free(size_t max);
  [[nodiscard]] size_t memory_bytes() const;
  [[nodiscard]] size_t size() const;

 private:
  mutable std::mutex mutex_;
  std::vector<Tree> trees_;
  size_t bytes_ = 0;
};

}  // namespace kvorum::storage
