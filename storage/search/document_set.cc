#include "storage/search/document_set.h"

#include <bit>

namespace kvorum::search {

uint64_t& DocumentSet::word_of(size_t number) {
  const size_t page = number / kPageBits;
  if (page >= pages_.size()) pages_.resize(page + 1);
  if (pages_[page] == nullptr) pages_[page] = std::make_unique<Page>();
  return (*pages_[page])[number % kPageBits / 64];
}

bool DocumentSet::add(DocumentNumber number) {
  if (has(number)) return false;
  word_of(number) |= uint64_t{1} << number % 64;
  ++size_;
  return true;
}

bool DocumentSet::erase(DocumentNumber number) {
  if (!has(number)) return false;
  word_of(number) &= ~(uint64_t{1} << number % 64);
  --size_;
  return true;
}

void DocumentSet::add_bits(size_t first_number, uint64_t bits) {
  if (bits == 0) return;
  uint64_t& word = word_of(first_number);
  size_ += static_cast<size_t>(std::popcount(bits & ~word));
  word |= bits;
}

void DocumentSet::add_below(DocumentNumber end) {
  for (size_t first = 0; first < end; first += 64)
    add_bits(first, end - first >= 64 ? UINT64_MAX : (uint64_t{1} << (end - first)) - 1);
}

void DocumentSet::add_all(const DocumentSet& other) {
  for (size_t page = 0; other.size_ != 0 && page < other.pages_.size(); ++page) {
    if (other.pages_[page] == nullptr) continue;
    for (size_t word = 0; word < kPageBits / 64; ++word)
      add_bits(page * kPageBits + word * 64, (*other.pages_[page])[word]);
  }
}

std::optional<DocumentNumber> DocumentSet::first_from(DocumentNumber from) const {
  for (size_t at = from; size_ != 0 && at / kPageBits < pages_.size();) {
    const Page* const page = pages_[at / kPageBits].get();
    if (page == nullptr) {
      at += kPageBits - at % kPageBits;
    } else if (const uint64_t bits = (*page)[at % kPageBits / 64] >> at % 64; bits != 0) {
      return static_cast<DocumentNumber>(at + static_cast<size_t>(std::countr_zero(bits)));
    } else {
      at += 64 - at % 64;
    }
  }
  return std::nullopt;
}

}  // namespace kvorum::search
