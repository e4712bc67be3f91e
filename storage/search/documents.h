// The *documents* of one index, which are its keys, whether hashes or JSON: their numbers and their
// extracts. It holds no pointer into the keyspace, as entries move. Belongs to the node's loop.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "storage/disk/types.h"
#include "storage/keyspace/hash_slot.h"
#include "storage/search/document_column.h"
#include "storage/search/document_set.h"
#include "storage/search/extract.h"
#include "storage/search/paged_array.h"
#include "storage/values/tree.h"

namespace kvorum::search {

// What the scorers need of a key for each match.
struct ScoreFigures {
  uint32_t length = 0;  // its words, each counted by the weight of its field
  float score = 1;
};

struct Document {
  // No key has this number. Else its extract has at least the key.
  [[nodiscard]] bool is_free() const { return size == 0; }
  [[nodiscard]] std::string_view extract() const { return {bytes, size}; }
  [[nodiscard]] std::string_view key() const { return key_in(extract()); }
  // At the cell with the hash of the text, which that of the words follows.
  [[nodiscard]] Cells text_cells() const { return Cells(extract()).skip(3 + size_t{2} * fields); }
  [[nodiscard]] TermCell words() const { return {extract().substr(size - word_bytes)}; }

  char* bytes = nullptr;  // owned by Documents
  uint32_t size = 0;
  uint32_t word_bytes = 0;         // at the end of its extract
  uint32_t highest_frequency = 0;  // of a word
  DocumentNumber next_free = 0;    // if it is free
  uint16_t fields = 0;             // in its extract. After FT.ALTER the definition has more.
  uint16_t slot = 0;               // of its key
  bool has_failures = false;
};

using Slots = std::bitset<storage::kHashSlots>;

class Documents {
 public:
  explicit Documents(uint64_t hash_seed);
  ~Documents();
  Documents(const Documents&) = delete;
  Documents& operator=(const Documents&) = delete;

  [[nodiscard]] std::optional<DocumentNumber> find(std::string_view key) const;
  // It is then *listed*: its value has not been read. REQUIRES: the key has no number.
  DocumentNumber add(std::string_view key);
  void remove(DocumentNumber number);
  // REQUIRES: the key stays.
  void set_extract(DocumentNumber number, std::string_view extract);
  // Adds it to indexed(). `stamp`: of the key's last change.
  void set_indexed(DocumentNumber number, storage::Hlc stamp, ScoreFigures figures);

  // A shard *hides* the documents of other slots than these: they are arriving, or have left. Null:
  // it hides none.
  void show_only(const Slots* slots);
  [[nodiscard]] const DocumentSet& hidden() const { return hidden_; }
  // The sum of their ScoreFigures::length.
  [[nodiscard]] uint64_t hidden_length() const { return hidden_length_; }

  [[nodiscard]] const DocumentSet& indexed() const { return indexed_; }
  [[nodiscard]] storage::Hlc stamp_of(DocumentNumber number) const { return stamps_[number]; }
  [[nodiscard]] ScoreFigures figures_of(DocumentNumber number) const { return figures_[number]; }
  // All numbers are below this.
  [[nodiscard]] DocumentNumber end() const { return static_cast<DocumentNumber>(all_.size()); }
  [[nodiscard]] Document& operator[](DocumentNumber number) { return all_[number]; }
  [[nodiscard]] const Document& operator[](DocumentNumber number) const { return all_[number]; }
  [[nodiscard]] size_t size() const { return numbers_.size(); }
  [[nodiscard]] size_t memory_bytes() const {
    return all_.size() * sizeof(Document) + extract_bytes_ + indexed_.memory_bytes() +
           stamps_.memory_bytes() + figures_.memory_bytes();  // without tree()
  }

  // For the owner, who frees and defragments all its trees alike.
  [[nodiscard]] storage::Tree& tree() { return numbers_; }
  // Its extract, and the pages that begin with it. REQUIRES: number < end().
  void relocate(DocumentNumber number, storage::Relocation& relocation);
  // Frees up to `max` extracts. True: there are more. Nothing else may be done afterwards.
  bool release(size_t max);

 private:
  static constexpr DocumentNumber kNone = UINT32_MAX;

  void hide_unless_shown(DocumentNumber number);
  [[nodiscard]] uint32_t length_of(DocumentNumber number) const {
    return indexed_.has(number) ? figures_[number].length : 0;
  }

  storage::Tree numbers_;  // a key's number is its score
  PagedArray<Document> all_;
  DocumentSet indexed_, hidden_;
  std::unique_ptr<const Slots> shown_slots_;  // null: all
  uint64_t hidden_length_ = 0;
  DocumentColumn<storage::Hlc> stamps_{storage::Hlc{0}};
  DocumentColumn<ScoreFigures> figures_{ScoreFigures()};
  DocumentNumber first_free_ = kNone;
  size_t extract_bytes_ = 0;
};

}  // namespace kvorum::search
