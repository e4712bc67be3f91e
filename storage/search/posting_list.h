// The documents that have one term, in rising order. They lie in blocks, so a change moves at most
// one block's bytes, and leaves no tombstone. As for a CompactArray, the owner frees it. One
// thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>

#include "base/prefetch.h"
#include "storage/search/compact_array.h"
#include "storage/search/extract.h"

namespace kvorum::search {

// A term in a document. It has the usual Occurrences in three bytes.
struct [[gnu::packed]] Posting {
  static Posting of(DocumentNumber document, const Occurrences& occurrences) {
    if (occurrences.frequency > UINT8_MAX || occurrences.fields > UINT8_MAX)
      return {document, 0, 0, occurrences.next_words};
    return {document, static_cast<uint8_t>(occurrences.frequency),
            static_cast<uint8_t>(occurrences.fields), occurrences.next_words};
  }
  // If not, frequency and fields must be counted in the document's extract.
  [[nodiscard]] bool has_occurrences() const { return frequency != 0; }

  DocumentNumber document;
  uint8_t frequency, fields, next_words;
};

class PostingList {
  struct Block : CompactArray<Posting> {
    void prefetch() const { base::prefetch_bytes(items().data(), items().size_bytes()); }

    DocumentNumber last = 0;  // it is never empty
  };

 public:
  static constexpr size_t kBlockPostings = 128;

  // Valid until the list changes.
  class Cursor {
   public:
    Cursor(const PostingList& list, DocumentNumber first) : blocks_(list.blocks_.items()) {
      enter_block_of(first);
    }

    [[nodiscard]] bool at_end() const { return rest_.empty(); }
    // The next postings, up to the end of their block.
    [[nodiscard]] std::span<const Posting> run() const { return rest_; }
    void prefetch_next_run() const {
      if (blocks_.size() > 1) blocks_[1].prefetch();
    }
    // REQUIRES: !at_end(), as for the two below.
    [[nodiscard]] DocumentNumber document() const { return rest_.front().document; }
    // REQUIRES: run() has so many.
    void skip(size_t count) {
      rest_ = rest_.subspan(count);
      if (rest_.empty()) enter_block(1);
    }
    // Goes to the first document that is not below this one.
    void skip_to(DocumentNumber document) {
      if (document > blocks_.front().last) return enter_block_of(document);
      rest_ = rest_.subspan(count_below(rest_, document));
    }

   private:
    void enter_block(size_t at) {
      blocks_ = blocks_.subspan(at);
      rest_ = blocks_.empty() ? std::span<const Posting>() : blocks_.front().items();
    }
    void enter_block_of(DocumentNumber document) {
      enter_block(count_before(blocks_, document));
      rest_ = rest_.subspan(count_below(rest_, document));
    }

    std::span<const Block> blocks_;  // from the present one on
    std::span<const Posting> rest_;  // of the present one
  };

  [[nodiscard]] uint32_t size() const { return blocks_.postings; }
  // Adds it, or replaces that of its document. These two count memory as a CompactArray does.
  void put(Posting posting, size_t& total_bytes);
  // REQUIRES: the document has a posting.
  void erase(DocumentNumber document, size_t& total_bytes);

  // Call these in this order, some time before put() or erase(): the second reads the list of
  // blocks, which the first asks for.
  void prefetch_blocks() const;
  void prefetch_postings(DocumentNumber document) const;

  [[nodiscard]] size_t block_count() const { return blocks_.size(); }
  void free_last_block(size_t& total_bytes);
  // The first block takes the list of all blocks along.
  void relocate_block(size_t at, storage::Relocation& relocation);

  // How many of the postings come before the document.
  static size_t count_below(std::span<const Posting> postings, DocumentNumber document) {
    return count_leading(postings, [=](const Posting& each) { return each.document < document; });
  }

 private:
  struct Blocks : CompactArray<Block> {
    uint32_t postings = 0;
  };

  // A binary search without branches, half of which would be mispredicted.
  template <class T, class Test>
  static size_t count_leading(std::span<const T> items, Test is_leading) {
    if (items.empty()) return 0;
    size_t first = 0;
    for (size_t left = items.size(); left > 1; left -= left / 2)
      first += is_leading(items[first + left / 2]) ? left / 2 : 0;
    return first + (is_leading(items[first]) ? 1 : 0);
  }
  static size_t count_before(std::span<const Block> blocks, DocumentNumber document) {
    return count_leading(blocks, [=](const Block& each) { return each.last < document; });
  }
  void append(Posting posting, size_t& total_bytes);
  void divide_block(size_t at, size_t& total_bytes);

  Blocks blocks_;
};

}  // namespace kvorum::search
