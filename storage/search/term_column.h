// The documents of an index by their terms: the tags of one field, or the words of all. A
// dictionary gives each term a number. One tree has a *posting* for each term of each document, in
// the order of these two numbers, so a term that occurs once costs no list of its own.
// Belongs to the node's loop.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "storage/search/extract.h"
#include "storage/search/stemmer.h"
#include "storage/values/tree.h"

namespace kvorum::search {

using TermNumber = uint32_t;

// Walks the postings of one term by rising document. Valid until the column changes.
class Postings {
 public:
  Postings(const storage::Tree& tree, TermNumber term, DocumentNumber first);

  [[nodiscard]] bool at_end() const { return name_.empty(); }
  // REQUIRES: !at_end(), as for all below.
  [[nodiscard]] DocumentNumber document() const { return document_; }
  [[nodiscard]] Occurrences occurrences() const {
    return load_occurrences(name_.substr(sizeof(TermNumber) + sizeof(DocumentNumber)));
  }
  void next();
  // Goes to the first document that is not below this one.
  void skip_to(DocumentNumber document);

 private:
  void load();

  const storage::Tree& tree_;
  const TermNumber term_;
  storage::Elements::Place place_;
  std::string_view name_;
  DocumentNumber document_ = 0;
};

class TermColumn {
 public:
  // Returns false to stop. The view is valid until the column changes.
  using VisitTerm = absl::FunctionRef<bool(std::string_view term, TermNumber number)>;

  // With a stemmer, which outlives the column, words are also found by their stems.
  explicit TermColumn(Stemmer* stemmer = nullptr) : stemmer_(stemmer) {}

  // `from` and `to`: the document's cells of terms.
  void replace(DocumentNumber document, std::string_view from, std::string_view to);

  // These three visit in the order of the terms.
  void visit_equal(std::string_view term, VisitTerm visit) const;
  void visit_with_prefix(std::string_view prefix, VisitTerm visit) const;
  void visit_with_stem(std::string_view stem, VisitTerm visit) const;  // not the stem itself

  [[nodiscard]] Postings postings(TermNumber term, DocumentNumber first = 0) const {
    return {postings_, term, first};
  }
  [[nodiscard]] uint64_t count_documents(TermNumber term) const;
  [[nodiscard]] uint64_t term_count() const { return dictionary_.size(); }
  [[nodiscard]] uint64_t posting_count() const { return postings_.size(); }

  [[nodiscard]] std::array<storage::Tree*, 4> trees() {
    return {&dictionary_, &postings_, &stems_, &free_numbers_};
  }

 private:
  using Order = storage::Elements::Order;

  void add(DocumentNumber document, const storage::Row& term);
  void remove(DocumentNumber document, const storage::Row& term, const storage::Row* successor);
  TermNumber add_term(std::string_view term);
  void remove_term(std::string_view term, TermNumber number);
  // The name of its row in stems_; empty if it has none.
  std::string stem_row_name(std::string_view word) const;

  Stemmer* stemmer_;
  storage::Tree dictionary_{Order::kName, storage::RowTail::kScore, 0};  // the score is the number
  // Names: the two numbers, highest byte first, and the value of the term.
  storage::Tree postings_{Order::kName, storage::RowTail::kNothing, 0};
  // Names: a stem, a zero byte, and the word. The score is the word's number.
  storage::Tree stems_{Order::kName, storage::RowTail::kScore, 0};
  storage::Tree free_numbers_{Order::kScore, storage::RowTail::kScore, 0};
};

}  // namespace kvorum::search
