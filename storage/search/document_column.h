// One plain value for each document, next to those of its neighbours: a query reads it for every
// match. It grows a page at a time. One thread.
#pragma once

#include <bit>
#include <cstddef>
#include <vector>

#include "storage/search/document_page.h"
#include "storage/search/paged_array.h"

namespace kvorum::search {

template <class T>
class DocumentColumn {
 public:
  // `absent`: the value of a document that has none.
  explicit DocumentColumn(T absent) : absent_(absent) {}

  [[nodiscard]] T operator[](DocumentNumber number) const {
    const size_t page = number / DocumentPage::kSize, at = number % DocumentPage::kSize;
    return page < pages_.size() && at < pages_[page].size() ? pages_[page][at] : absent_;
  }
  void set(DocumentNumber number, T value) {
    const size_t page = number / DocumentPage::kSize, at = number % DocumentPage::kSize;
    if (page >= pages_.size()) pages_.resize(page + 1);
    std::vector<T>& values = pages_[page];
    if (at >= values.size()) {
      size_ += std::bit_ceil(at + 1) - values.size();
      values.resize(std::bit_ceil(at + 1), absent_);
    }
    values[at] = value;
  }
  // Does nothing unless a page begins there.
  void relocate_page_at(DocumentNumber number, storage::Relocation& relocation) {
    if (number % DocumentPage::kSize == 0 && number / DocumentPage::kSize < pages_.size())
      relocate_vector(pages_[number / DocumentPage::kSize], relocation);
  }
  void clear() { *this = DocumentColumn(absent_); }

  [[nodiscard]] size_t memory_bytes() const { return size_ * sizeof(T); }

 private:
  T absent_;
  std::vector<std::vector<T>> pages_;
  size_t size_ = 0;  // of all pages together
};

}  // namespace kvorum::search
