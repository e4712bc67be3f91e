// A bitmap whose copies share its pages until they change them. A filter can be most of a node's
// data, so one item that is added during a snapshot must not copy all of it. Thread: as LargeValue.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "storage/disk/byte_order.h"

namespace kvorum::storage {

struct Relocation;

class PagedBitmap {
 public:
  // All zeros. REQUIRES: `bytes` is a multiple of 8.
  explicit PagedBitmap(size_t bytes);
  PagedBitmap(const PagedBitmap& other);
  PagedBitmap(PagedBitmap&& other) noexcept = default;
  PagedBitmap& operator=(const PagedBitmap&) = delete;
  ~PagedBitmap();

  // Offsets are in bytes. REQUIRES: they are within the bitmap, and those of words are aligned.
  [[nodiscard]] uint64_t word(size_t offset) const {
    return load_little_endian<uint64_t>(pages_[offset / kPageBytes]->bytes() + offset % kPageBytes);
  }
  void set_word(size_t offset, uint64_t word);
  void append_to(size_t offset, size_t bytes, std::string& out) const;

  [[nodiscard]] size_t memory_bytes() const;
  [[nodiscard]] size_t pages() const { return pages_.size(); }
  void relocate(size_t page, Relocation& relocation);

 private:
  // Its bytes follow it.
  struct Page {
    char* bytes() { return reinterpret_cast<char*>(this + 1); }
    [[nodiscard]] bool shared() const { return references.load(std::memory_order_acquire) > 1; }

    std::atomic<uint64_t> references{1};
  };
  static constexpr size_t kPageBytes = 8192 - sizeof(Page);  // fills a size class

  [[nodiscard]] size_t bytes_of(size_t page) const;
  [[nodiscard]] Page* allocate(size_t page) const;
  void replace_by_copy(size_t page);
  static void release(Page* page);

  size_t bytes_;
  std::vector<Page*> pages_;
};

}  // namespace kvorum::storage
