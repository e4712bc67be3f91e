// A set of document numbers, as a bitmap in pages. A page without a member takes no memory until
// one is added. One thread.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "storage/search/document_page.h"

namespace kvorum::search {

class DocumentSet {
 public:
  [[nodiscard]] bool has(DocumentNumber number) const {
    const DocumentPage* const page = find_page(number);
    return page != nullptr && page->has(number);
  }
  // These two return false if nothing has changed.
  bool add(DocumentNumber number) {
    DocumentPage& page = page_for(number);
    if (page.has(number)) return false;
    page.add(number);
    ++size_;
    return true;
  }
  bool erase(DocumentNumber number);
  void add_all(const DocumentPage& page);
  void add_all(const DocumentSet& other);

  // The least member that is not below `from`.
  [[nodiscard]] std::optional<DocumentNumber> first_from(DocumentNumber from) const;
  // Takes out up to `most` of the least members, all from one page.
  // REQUIRES: there is a member, and none is below `from`.
  [[nodiscard]] DocumentPage take_first(DocumentNumber from, size_t most);
  [[nodiscard]] size_t size() const { return size_; }
  [[nodiscard]] size_t memory_bytes() const { return pages_.size() * sizeof(DocumentPage); }

  // These two change `page`, and not this set.
  void keep_members_in(DocumentPage& page) const;
  void erase_members_from(DocumentPage& page) const;

 private:
  const DocumentPage* find_page(DocumentNumber number) const {
    const size_t page = number / DocumentPage::kSize;
    return page < pages_.size() ? pages_[page].get() : nullptr;
  }
  DocumentPage& page_for(DocumentNumber number) {
    return find_page(number) != nullptr ? *pages_[number / DocumentPage::kSize] : add_page(number);
  }
  DocumentPage& add_page(DocumentNumber number);

  std::vector<std::unique_ptr<DocumentPage>> pages_;
  size_t size_ = 0;
};

// The numbers of terms are as dense as those of documents.
using TermSet = DocumentSet;

}  // namespace kvorum::search
