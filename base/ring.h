// A queue in one block of memory. Unlike std::deque it allocates nothing while its length stays the
// same, and reuses memory that is still in the processor's cache. One thread at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "base/long_work.h"

namespace kvorum::base {

template <class T>
class Ring {
 public:
  Ring() = default;
  Ring(Ring&& other) noexcept { swap(other); }
  Ring& operator=(Ring&& other) noexcept {
    Ring(std::move(other)).swap(*this);
    return *this;
  }
  ~Ring() {
    while (!empty()) pop_front();
    if (items_ != nullptr) std::allocator<T>().deallocate(items_, capacity_);
  }

  [[nodiscard]] bool empty() const { return size_ == 0; }
  [[nodiscard]] size_t size() const { return size_; }
  [[nodiscard]] size_t capacity() const { return capacity_; }

  // Counted from the oldest. REQUIRES: there is such an item.
  T& operator[](size_t index) { return *place(index); }
  const T& operator[](size_t index) const { return *place(index); }
  T& front() { return items_[first_]; }
  const T& front() const { return items_[first_]; }
  T& back() { return *place(size_ - 1); }
  const T& back() const { return *place(size_ - 1); }

  // The number of items that satisfy `before`. REQUIRES: they precede all other items.
  template <class Predicate>
  [[nodiscard]] size_t partition_point(const Predicate& before) const {
    size_t low = 0;
    for (size_t high = size_; low < high;) {
      const size_t middle = low + (high - low) / 2;
      if (before(*place(middle))) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  // May move all items. REQUIRES: no argument refers to one.
  template <class... Arguments>
  T& emplace_back(Arguments&&... arguments) {
    if (size_ == capacity_) grow();
    T* item = new (place(size_)) T{std::forward<Arguments>(arguments)...};
    ++size_;
    return *item;
  }
  void pop_front() {
    std::destroy_at(&front());
    // Restarting at slot 0 keeps a mostly short queue in the same few cache lines.
    first_ = --size_ == 0 ? 0 : (first_ + 1) & (capacity_ - 1);
  }
  void pop_back() { std::destroy_at(place(--size_)); }

  // Frees the block if the queue is empty and has room for more than `kept` items.
  void release_above(size_t kept) {
    if (empty() && capacity_ > kept) *this = Ring();
  }

 private:
  T* place(size_t index) const { return items_ + ((first_ + index) & (capacity_ - 1)); }

  void swap(Ring& other) noexcept {
    std::swap(items_, other.items_);
    std::swap(capacity_, other.capacity_);
    std::swap(first_, other.first_);
    std::swap(size_, other.size_);
  }

  [[gnu::noinline]] void grow() {
    Ring larger;
    larger.capacity_ = capacity_ == 0 ? 4 : 2 * capacity_;
    larger.items_ = std::allocator<T>().allocate(larger.capacity_);
    for (LongLoop loop; !empty(); pop_front(), loop.step()) {
      new (larger.items_ + larger.size_++) T(std::move(front()));
    }
    swap(larger);
  }

  T* items_ = nullptr;
  size_t capacity_ = 0;  // a power of two, or 0
  size_t first_ = 0;
  size_t size_ = 0;
};

}  // namespace kvorum::base
