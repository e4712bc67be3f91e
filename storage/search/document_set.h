// A set of document numbers, as a bitmap in pages. A page without a member takes no memory until
// one is added. One thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "storage/search/extract.h"

namespace kvorum::search {

class DocumentSet {
 public:
  [[nodiscard]] bool has(DocumentNumber number) const {
    const size_t page = number / kPageBits;
    return page < pages_.size() && pages_[page] != nullptr &&
           ((*pages_[page])[number % kPageBits / 64] >> number % 64 & 1) != 0;
  }
  // These two return false if nothing has changed.
  bool add(DocumentNumber number);
  bool erase(DocumentNumber number);
  void add_below(DocumentNumber end);
  void add_all(const DocumentSet& other);

  // The least member that is not below `from`.
  [[nodiscard]] std::optional<DocumentNumber> first_from(DocumentNumber from) const;
  [[nodiscard]] size_t size() const { return size_; }

 private:
  static constexpr size_t kPageBits = 4096;
  using Page = std::array<uint64_t, kPageBits / 64>;

  // The word with the bit of this number.
  uint64_t& word_of(size_t number);
  void add_bits(size_t first_number, uint64_t bits);

  std::vector<std::unique_ptr<Page>> pages_;
  size_t size_ = 0;
};

}  // namespace kvorum::search
