// Makes the extract (extract.h) of a key. It keeps its buffers from one key to the next. One
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "storage/search/definition.h"
#include "storage/search/documents.h"
#include "storage/search/extract.h"
#include "storage/search/field_values.h"

namespace kvorum::search {

// Collects terms, for one cell.
class TermList {
 public:
  void add(std::string_view term, Occurrences occurrences = {});
  // Returns the cell, and forgets the terms. Valid until the next call.
  std::string_view take_cell();
  // Of a term in the cell that was taken last.
  [[nodiscard]] uint64_t highest_frequency() const { return highest_frequency_; }
  // About what indexing the terms would take, with these buffers.
  [[nodiscard]] size_t needed_bytes() const { return 160 * terms_.size() + 4 * texts_.size(); }

 private:
  struct Term {
    uint64_t front = 0;  // its first bytes, which mostly decide the order
    uint32_t offset = 0, size = 0;
    Occurrences occurrences;
  };

  std::string_view text_of(const Term& term) const { return {&texts_[term.offset], term.size}; }
  void sort_and_join();

  std::string texts_, cell_;
  std::vector<Term> terms_;
  size_t joined_ = 0;  // terms after the last sort_and_join()
  uint64_t highest_frequency_ = 0;
};

class ExtractMaker {
 public:
  struct Failure {
    size_t field = 0;
    absl::Status cause;
  };
  // Its views are valid until the next call.
  struct Result {
    std::string_view extract;
    std::span<const Failure> failures;
    std::span<const std::string> vectors;  // of each vector field
    WordCounts words;
    float score = 1;
    bool fits = true;  // false: it would need more than the room, and the rest means nothing
  };

  // `old`: what the index has of the key so far. Text that is the same is not read again.
  Result make(const Definition& definition, const IndexedValue& stored, const Document& old,
              size_t room_bytes);
  // Frees the buffers if a long value has made them large.
  void trim();

 private:
  absl::Status add_field(const Field& field, const IndexedValue& stored);
  absl::Status add_value(const Field& field, std::string_view value);
  absl::Status add_vector(const Field& field, std::string_view value, bool is_json);
  // Adds their cell.
  WordCounts add_words(const Definition& definition, const IndexedValue& stored);
  void add_cell(std::string_view cell);
  void add_term(std::string_view term, Occurrences occurrences = {});

  std::string extract_, numbers_, sort_cell_, tag_;
  TermList terms_, missing_;
  std::vector<std::string> vectors_;
  std::vector<Failure> failures_;
  size_t vector_fields_ = 0;  // so far, of this key
  uint64_t text_hash_ = 0;
  size_t value_bytes_ = 0, room_bytes_ = 0;
  bool fits_ = true;
};

}  // namespace kvorum::search
