// A set of documents among 4,096 consecutive numbers, the unit in which queries are evaluated. Its
// operations look only at the words of the bitmap that have a member. Plain values.
#pragma once

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/check.h"
#include "base/wide_vectors.h"
#include "storage/search/extract.h"

namespace kvorum::search {

class DocumentPage {
 public:
  static constexpr uint32_t kSize = 4096;

  // An empty set on the page that has this number.
  explicit DocumentPage(DocumentNumber any) : first_(any - any % kSize) {}
  static DocumentPage of_one(DocumentNumber number) {
    DocumentPage page(number);
    page.add(number);
    return page;
  }

  // The page's lowest number, member or not.
  [[nodiscard]] DocumentNumber first_number() const { return first_; }
  [[nodiscard]] bool empty() const { return used_words_ == 0; }
  [[nodiscard]] size_t size() const {
    return base::with_wide_vectors([this] {  // for the instruction that counts bits
      size_t size = 0;
      for_each_bit(used_words_,
                   [&](size_t word) { size += static_cast<size_t>(std::popcount(words_[word])); });
      return size;
    });
  }
  // The least and the greatest member. REQUIRES: !empty().
  [[nodiscard]] DocumentNumber front() const {
    CHECK(!empty());
    const auto word = static_cast<size_t>(std::countr_zero(used_words_));
    return number_at(word, static_cast<size_t>(std::countr_zero(words_[word])));
  }
  [[nodiscard]] DocumentNumber back() const {
    CHECK(!empty());
    const auto word = static_cast<size_t>(std::bit_width(used_words_) - 1);
    return number_at(word, static_cast<size_t>(std::bit_width(words_[word]) - 1));
  }

  // REQUIRES of all below: the number, or the other set, is on this page.
  [[nodiscard]] bool has(DocumentNumber number) const {
    return (words_[word_of(number)] >> number % 64 & 1) != 0;
  }
  // Without a branch.
  void add(DocumentNumber number, bool is_wanted = true) {
    words_[word_of(number)] |= uint64_t{is_wanted} << number % 64;
    used_words_ |= uint64_t{is_wanted} << word_of(number);
  }
  void erase(DocumentNumber number) { keep_bits(word_of(number), ~bit(number % 64)); }
  void erase_below(DocumentNumber number) {
    for_each_bit(used_words_ & (bit(word_of(number)) - 1),
                 [&](size_t word) { keep_bits(word, 0); });
    keep_bits(word_of(number), ~(bit(number % 64) - 1));
  }
  void add_all(const DocumentPage& other) {
    for_each_bit(other.used_words_, [&](size_t word) { words_[word] |= other.words_[word]; });
    used_words_ |= other.used_words_;
  }
  void erase_all(const DocumentPage& other) {
    for_each_bit(used_words_ & other.used_words_,
                 [&](size_t word) { keep_bits(word, ~other.words_[word]); });
  }
  void keep_only(const DocumentPage& other) {
    for_each_bit(used_words_, [&](size_t word) { keep_bits(word, other.words_[word]); });
  }
  void clear() { *this = DocumentPage(first_); }

  // Moves the least `count` members into a set of their own.
  [[nodiscard]] DocumentPage take_first(size_t count) {
    if (size() <= count) return std::exchange(*this, DocumentPage(first_));
    DocumentPage taken(first_);
    while (count != 0 && !empty()) {
      const auto word = static_cast<size_t>(std::countr_zero(used_words_));
      uint64_t left = words_[word];
      if (const auto members = static_cast<size_t>(std::popcount(left)); members <= count) {
        count -= members;
        left = 0;
      }
      for (; left != 0 && count != 0; --count) left &= left - 1;
      taken.words_[word] = words_[word] ^ left;
      taken.used_words_ |= bit(word);
      keep_bits(word, left);
    }
    return taken;
  }

  // These two call their function for each DocumentNumber, in rising order.
  template <class Visit>
  void for_each(Visit visit) const {
    for_each_bit(used_words_, [&](size_t word) {
      for_each_bit(words_[word], [&](size_t at) { visit(number_at(word, at)); });
    });
  }
  template <class Test>
  void keep_if(Test stays) {
    for_each_bit(used_words_, [&](size_t word) {
      uint64_t kept = 0;
      for_each_bit(words_[word],
                   [&](size_t at) { kept |= uint64_t{stays(number_at(word, at))} << at; });
      keep_bits(word, kept);
    });
  }

 private:
  template <class Visit>
  [[gnu::always_inline]] static void for_each_bit(uint64_t bits, Visit visit) {
    for (; bits != 0; bits &= bits - 1) visit(static_cast<size_t>(std::countr_zero(bits)));
  }
  static uint64_t bit(size_t at) { return uint64_t{1} << at; }
  static size_t word_of(DocumentNumber number) { return number % kSize / 64; }
  DocumentNumber number_at(size_t word, size_t at) const {
    return first_ + static_cast<DocumentNumber>(64 * word + at);
  }
  void keep_bits(size_t word, uint64_t bits) {
    if ((words_[word] &= bits) == 0) used_words_ &= ~bit(word);
  }

  DocumentNumber first_;
  uint64_t used_words_ = 0;  // a bit for each word that is not zero
  std::array<uint64_t, kSize / 64> words_ = {};
};

}  // namespace kvorum::search
