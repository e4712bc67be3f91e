// An array that grows a page at a time, so no write waits for a copy of all of it. Unlike those of
// a std::deque, its pages can be defragmented. Growing and defragmenting move elements. One thread.
#pragma once

#include <cstddef>
#include <vector>

#include "storage/values/relocation.h"

namespace kvorum::search {

template <class T>
void relocate_vector(std::vector<T>& items, storage::Relocation& relocation) {
  if (!items.empty() && relocation.wants(items.data(), items.capacity() * sizeof(T)))
    items = std::vector<T>(items);
}

template <class T>
class PagedArray {
 public:
  [[nodiscard]] size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] T& operator[](size_t at) { return pages_[at / kPageSize][at % kPageSize]; }
  [[nodiscard]] const T& operator[](size_t at) const {
    return pages_[at / kPageSize][at % kPageSize];
  }

  void push_back(const T& item) {
    if (size_++ % kPageSize == 0) pages_.emplace_back();
    pages_.back().push_back(item);
  }
  void pop_back() { --size_ % kPageSize == 0 ? pages_.pop_back() : pages_.back().pop_back(); }

  // Does nothing unless a page begins there.
  void relocate_page_at(size_t at, storage::Relocation& relocation) {
    if (at % kPageSize == 0) relocate_vector(pages_[at / kPageSize], relocation);
  }

 private:
  static constexpr size_t kPageSize = 256;

  std::vector<std::vector<T>> pages_;
  size_t size_ = 0;
};

}  // namespace kvorum::search
