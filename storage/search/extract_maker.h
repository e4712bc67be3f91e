// Makes the extract (extract.h) of a key. It keeps its buffers from one key to the next. One
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "storage/search/definition.h"
#include "storage/search/documents.h"
#include "storage/search/extract.h"
#include "storage/search/field_values.h"
#include "storage/search/term_column.h"
#include "storage/search/vectors/vector_block.h"

namespace kvorum::search {

class ExtractMaker {
 public:
  struct Failure {
    size_t field = 0;
    absl::Status cause;
  };
  // They number the terms, and get those that are new to them.
  struct Columns {
    absl::FunctionRef<TermColumn&(const Field&)> tags;
    TermColumn& words;
    TermColumn& missing_fields;
  };
  // Its views are valid until the next call.
  struct Result {
    std::string_view extract;
    std::span<const Failure> failures;
    std::span<VectorBlock> vectors;  // of each vector field, to be taken
    uint32_t word_bytes = 0;
    ScoreFigures figures;
    bool fits = true;  // false: it would need more than the room, and the rest means nothing
  };

  // `old` and `old_length`: what the index has of the key so far. Text that is the same is not read
  // again.
  Result make(const Definition& definition, const IndexedValue& stored, const Columns& columns,
              const Document& old, uint32_t old_length, size_t room_bytes);
  // Call it after each make(). It frees the buffers if a long value has made them large.
  void trim();

 private:
  absl::Status add_field(const Field& field, const IndexedValue& stored, const Columns& columns);
  absl::Status add_value(const Field& field, std::string_view value);
  absl::Status add_json_vector(const Field& field, std::string_view value);
  void add_tags(const Field& field, TermColumn& column);
  // Returns the key's length.
  uint32_t add_words(const Definition& definition, const IndexedValue& stored, TermColumn& column);
  // Looks up waiting_words_, and appends their numbers to cell_.
  void add_waiting_words(TermColumn& column);
  void add_accented_form(std::string_view word, std::string_view source, TermColumn& column);
  void add_cell(std::string_view cell);
  void add_term(std::string_view term, TermColumn& column, std::string& cell);

  std::string extract_, sort_cell_, tag_, missing_;
  std::string cell_;           // the numbers or terms of the cell that is being made
  std::string values_;         // of the field: its JSON vectors, or the texts of its tags as cells
  std::string waiting_words_;  // as cells; they are looked up together
  std::vector<VectorBlock> vectors_;
  std::vector<Failure> failures_;
  uint64_t text_hash_ = 0;
  size_t value_bytes_ = 0;
  size_t room_bytes_ = 0;  // that is left for further terms
  bool fits_ = true;
};

}  // namespace kvorum::search
