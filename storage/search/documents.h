// The *documents* of one index, which are its keys, whether hashes or JSON: their numbers and their
// extracts. It holds no pointer into the keyspace, as entries move. Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

#include "storage/disk/types.h"
#include "storage/search/extract.h"
#include "storage/values/tree.h"

namespace kvorum::search {

// The words of a key, each counted by the weight of its field.
struct WordCounts {
  uint32_t all = 0;
  uint32_t of_commonest = 0;
};

struct Document {
  enum class State : uint8_t {
    kFree,    // no key has this number
    kListed,  // its value has not been read yet
    kIndexed,
  };

  [[nodiscard]] std::string_view extract() const { return {bytes, size}; }
  [[nodiscard]] std::string_view key() const { return key_in(extract()); }
  // At the cell with the hash of the text, which that of the words follows.
  [[nodiscard]] Cells text_cells() const { return Cells(extract()).skip(3 + size_t{2} * fields); }
  // False if the field has failed, or has not been read yet.
  [[nodiscard]] bool has_indexed(size_t field) const {
    return field < fields && !(has_failures && has_failed_in(extract(), field));
  }

  char* bytes = nullptr;  // owned by Documents
  storage::Hlc stamp{0};  // of the key's last change
  uint32_t size = 0;
  WordCounts words = {};
  DocumentNumber next_free = 0;  // if kFree
  float score = 1;
  uint16_t fields = 0;  // in its extract. After FT.ALTER the definition has more.
  bool has_failures = false;
  State state = State::kFree;
};

class Documents {
 public:
  explicit Documents(uint64_t hash_seed);
  ~Documents();
  Documents(const Documents&) = delete;
  Documents& operator=(const Documents&) = delete;

  [[nodiscard]] std::optional<DocumentNumber> find(std::string_view key) const;
  // In the state kListed. REQUIRES: the key has no number.
  DocumentNumber add(std::string_view key);
  void remove(DocumentNumber number);
  // REQUIRES: the key stays.
  void set_extract(DocumentNumber number, std::string_view extract);

  // All numbers are below this.
  [[nodiscard]] DocumentNumber end() const { return static_cast<DocumentNumber>(all_.size()); }
  [[nodiscard]] Document& operator[](DocumentNumber number) { return all_[number]; }
  [[nodiscard]] const Document& operator[](DocumentNumber number) const { return all_[number]; }
  [[nodiscard]] size_t size() const { return numbers_.size(); }
  [[nodiscard]] size_t memory_bytes() const {
    return all_.size() * sizeof(Document) + extract_bytes_;  // without tree()
  }

  // For the owner, who frees and defragments all its trees alike.
  [[nodiscard]] storage::Tree& tree() { return numbers_; }
  // Frees up to `max` extracts. True: there are more. Nothing else may be done afterwards.
  bool release(size_t max);

 private:
  static constexpr DocumentNumber kNone = UINT32_MAX;

  storage::Tree numbers_;  // a key's number is its score
  std::deque<Document> all_;
  DocumentNumber first_free_ = kNone;
  size_t extract_bytes_ = 0;
};

}  // namespace kvorum::search
