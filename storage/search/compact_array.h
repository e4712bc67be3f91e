// An array of plain values, for the millions of short lists in an index. It stores no capacity, as
// that is always the allocator's size class for its size, and a few bytes take no allocation at
// all. A copy is only another handle: the owner calls clear(). One thread.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <new>
#include <span>
#include <type_traits>

#include "storage/values/allocation_size.h"
#include "storage/values/relocation.h"

namespace kvorum::search {

// Each function that changes it also keeps `total_bytes` up to date, a sum over many arrays.
template <class T>
class CompactArray {
 public:
  [[nodiscard]] uint32_t size() const { return size_; }
  [[nodiscard]] std::span<T> items() { return {data(), size_}; }
  [[nodiscard]] std::span<const T> items() const {
    return const_cast<CompactArray&>(*this).items();
  }

  // Puts `added` in the place of so many items from `at` on. REQUIRES: it is no part of the array.
  void splice(size_t at, size_t removed, std::span<const T> added, size_t& total_bytes) {
    static_assert(std::is_trivially_copyable_v<T>);
    const size_t size = size_ - removed + added.size(), behind = size_ - at - removed;
    const size_t old_bytes = heap_bytes(size_), bytes = heap_bytes(size);
    if (bytes == old_bytes) {
      if (behind != 0)
        std::memmove(data() + at + added.size(), data() + at + removed, behind * sizeof(T));
    } else {
      CompactArray old = *this;
      if (bytes != 0) heap_ = static_cast<T*>(::operator new(bytes));
      T* const to = bytes != 0 ? heap_ : inline_items();
      std::copy_n(old.data(), at, to);
      std::copy_n(old.data() + at + removed, behind, to + at + added.size());
      if (old_bytes != 0) ::operator delete(old.heap_, old_bytes);
      total_bytes += bytes - old_bytes;
    }
    size_ = static_cast<uint32_t>(size);
    std::ranges::copy(added, data() + at);
  }
  void insert(size_t at, const T& item, size_t& total_bytes) {
    splice(at, 0, {&item, 1}, total_bytes);
  }
  void erase(size_t at, size_t& total_bytes) { splice(at, 1, {}, total_bytes); }
  void clear(size_t& total_bytes) { splice(0, size_, {}, total_bytes); }

  void relocate(storage::Relocation& relocation) {
    if (size_ > kInlineItems) relocation.relocate(heap_, heap_bytes(size_));
  }

 private:
  static constexpr size_t kInlineItems = std::max<size_t>(1, sizeof(void*) / sizeof(T));

  static constexpr size_t heap_bytes(size_t size) {
    return size <= kInlineItems ? 0 : storage::allocation_bytes(size * sizeof(T));
  }
  T* inline_items() { return reinterpret_cast<T*>(inline_bytes_.data()); }
  T* data() { return size_ <= kInlineItems ? inline_items() : heap_; }

  union {
    T* heap_ = nullptr;
    std::array<std::byte, kInlineItems * sizeof(T)> inline_bytes_;
  };
  uint32_t size_ = 0;
};

}  // namespace kvorum::search
