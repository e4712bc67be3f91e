#include "storage/types/filter/paged_bitmap.h"

#include <algorithm>
#include <cstring>
#include <new>
#include <utility>

#include "base/long_work.h"
#include "storage/values/allocation_size.h"
#include "storage/values/relocation.h"

namespace kvorum::storage {

PagedBitmap::PagedBitmap(size_t bytes)
    : bytes_(bytes), pages_((bytes + kPageBytes - 1) / kPageBytes) {
  base::LongLoop loop;
  for (size_t page = 0; page < pages_.size(); ++page, loop.step_over(kPageBytes)) {
    pages_[page] = allocate(page);
    std::memset(pages_[page]->bytes(), 0, bytes_of(page));
  }
}

PagedBitmap::PagedBitmap(const PagedBitmap& other) : bytes_(other.bytes_), pages_(other.pages_) {
  for (Page* page : pages_) page->references.fetch_add(1, std::memory_order_relaxed);
}

PagedBitmap::~PagedBitmap() {
  for (Page* page : pages_) release(page);
}

size_t PagedBitmap::bytes_of(size_t page) const {
  return std::min(kPageBytes, bytes_ - page * kPageBytes);
}

PagedBitmap::Page* PagedBitmap::allocate(size_t page) const {
  return new (::operator new(sizeof(Page) + bytes_of(page))) Page;
}

void PagedBitmap::release(Page* page) {
  if (page->references.fetch_sub(1, std::memory_order_acq_rel) == 1) ::operator delete(page);
}

void PagedBitmap::replace_by_copy(size_t page) {
  Page* copy = allocate(page);
  std::memcpy(copy->bytes(), pages_[page]->bytes(), bytes_of(page));
  release(std::exchange(pages_[page], copy));
}

void PagedBitmap::set_word(size_t offset, uint64_t word) {
  const size_t page = offset / kPageBytes;
  if (pages_[page]->shared()) replace_by_copy(page);
  store_little_endian(pages_[page]->bytes() + offset % kPageBytes, word);
}

void PagedBitmap::append_to(size_t offset, size_t bytes, std::string& out) const {
  base::reserve_long(out, bytes);
  for (const size_t end = offset + bytes; offset < end;) {
    const size_t within = offset % kPageBytes, size = std::min(kPageBytes - within, end - offset);
    base::append_long(out, {pages_[offset / kPageBytes]->bytes() + within, size});
    offset += size;
  }
}

size_t PagedBitmap::memory_bytes() const {
  const size_t last = pages_.size() - 1;
  return allocation_bytes(pages_.size() * sizeof(void*)) + last * (sizeof(Page) + kPageBytes) +
         allocation_bytes(sizeof(Page) + bytes_of(last));
}

void PagedBitmap::relocate(size_t page, Relocation& relocation) {
  if (!pages_[page]->shared() && relocation.wants(pages_[page], sizeof(Page) + bytes_of(page)))
    replace_by_copy(page);
}

}  // namespace kvorum::storage
