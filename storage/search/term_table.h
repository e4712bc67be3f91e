// Gives each term of a column a number and a list of postings, and finds it by its text. The hash
// table grows by one bucket with each term (linear hashing), so no write waits for a rehash.
// Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "storage/search/compact_array.h"
#include "storage/search/paged_array.h"
#include "storage/search/posting_list.h"

namespace kvorum::search {

class TermTable {
 public:
  static constexpr size_t kMaxPrefetched = 48;

  struct Text : CompactArray<char> {
    uint32_t hash = 0;
  };
  struct Term {
    [[nodiscard]] std::string_view view() const { return std::string_view(text.items()); }

    PostingList postings;
    Text text;
    TermNumber next = 0;    // in its bucket, or among the free numbers
    uint32_t tally_at = 0;  // for TermColumn::replace(), and 0 outside it
  };

  explicit TermTable(uint64_t hash_seed) : hash_seed_(hash_seed) {}
  ~TermTable() { release(SIZE_MAX); }
  TermTable(const TermTable&) = delete;
  TermTable& operator=(const TermTable&) = delete;

  [[nodiscard]] std::optional<TermNumber> find(std::string_view text) const;
  // Makes find() quick for these, by waiting for the memory of all at once.
  // REQUIRES: at most kMaxPrefetched.
  void prefetch(std::span<const std::string_view> texts) const;
  // REQUIRES: the text is not there.
  TermNumber add(std::string_view text);
  // Its number is used again. REQUIRES: it has no postings.
  void remove(TermNumber number);

  // All numbers are below this. A free one has no postings.
  [[nodiscard]] size_t end() const { return terms_.size(); }
  [[nodiscard]] Term& operator[](TermNumber number) { return terms_[number]; }
  [[nodiscard]] const Term& operator[](TermNumber number) const { return terms_[number]; }
  [[nodiscard]] size_t size() const { return size_; }

  // For changes of the terms' postings.
  [[nodiscard]] size_t& array_bytes() { return array_bytes_; }
  [[nodiscard]] size_t memory_bytes() const {
    return array_bytes_ + terms_.size() * (sizeof(Term) + sizeof(TermNumber));
  }
  // Frees up to `max` blocks. True: there are more. Nothing else may be done afterwards.
  bool release(size_t max);
  // A step of defragmenting. False: the pass is over, and the next call begins another.
  bool relocate_some(storage::Relocation& relocation);

 private:
  static constexpr TermNumber kNone = UINT32_MAX;

  uint32_t hash_of(std::string_view text) const;
  size_t bucket_of(uint32_t hash) const;
  void link(TermNumber number);
  void add_bucket();

  const uint64_t hash_seed_;
  PagedArray<Term> terms_;
  PagedArray<TermNumber> buckets_;  // the first term of each; as many as terms_
  TermNumber first_free_ = kNone;
  size_t size_ = 0, array_bytes_ = 0;
  size_t relocated_terms_ = 0, relocated_blocks_ = 0;
};

}  // namespace kvorum::search
