// The documents of an index by their terms: the tags of one field, or the words of all. A hash
// table has each term's number and postings, and a sorted dictionary serves patterns. Belongs to
// the node's loop.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "storage/search/document_column.h"
#include "storage/search/extract.h"
#include "storage/search/index_reader.h"
#include "storage/search/stemmer.h"
#include "storage/search/term_table.h"
#include "storage/values/tree.h"

namespace kvorum::search {

class TermColumn {
 public:
  // Returns false to stop. The view is valid until the column changes.
  using VisitTerm = absl::FunctionRef<bool(std::string_view term, TermNumber number)>;
  using VisitForm = absl::FunctionRef<bool(std::string_view word, TermNumber, Language)>;

  // With a stemmer, words are also found by their stems. It and the list outlive the column.
  TermColumn(uint64_t hash_seed, const IndexReader::List& readers, Stemmer* stemmer = nullptr,
             Language language = Language::kEnglish)
      : readers_(readers), stemmer_(stemmer), language_(language), terms_(hash_seed) {}

  // As TermTable::prefetch().
  void prefetch(std::span<const std::string_view> terms) const { terms_.prefetch(terms); }
  // The next replace() has to give a new term its first posting.
  TermNumber find_or_add(std::string_view term);
  // `from` and `to`: the document's cells of terms. Returns the highest frequency in `to`.
  uint64_t replace(DocumentNumber document, TermCell from, TermCell to);
  // Gives the words their stems in this language too, for as long as any document has them.
  void add_stems(TermCell words, Language language);

  [[nodiscard]] std::optional<TermNumber> find(std::string_view term) const {
    return terms_.find(term);
  }
  [[nodiscard]] bool has(TermNumber term) const { return postings(term).size() != 0; }
  // REQUIRES: a document has the term.
  [[nodiscard]] std::string_view text_of(TermNumber term) const { return terms_[term].view(); }
  [[nodiscard]] uint64_t count_with_prefix(std::string_view prefix) const;
  // Visits in the order of the terms.
  void visit_from(std::string_view first, VisitTerm visit) const;
  // Visits a word once for each language in which it has this stem, but not the stem itself.
  void visit_with_stem(std::string_view stem, VisitForm visit) const;

  // Empty if no term has this number any more.
  [[nodiscard]] const PostingList& postings(TermNumber term) const {
    static constexpr PostingList kNone = {};
    return term < terms_.end() ? terms_[term].postings : kNone;
  }
  [[nodiscard]] uint64_t term_count() const { return terms_.size(); }
  [[nodiscard]] uint64_t posting_count() const { return posting_count_; }
  // Without table() and trees().
  [[nodiscard]] size_t memory_bytes() const { return further_languages_.memory_bytes(); }

  // For the owner, who counts, frees and defragments those of all its columns alike.
  [[nodiscard]] TermTable& table() { return terms_; }
  [[nodiscard]] std::array<storage::Tree*, 2> trees() { return {&dictionary_, &stems_}; }

 private:
  using Order = storage::Elements::Order;

  void remove_term(TermNumber number);
  // The name of its row in stems_; empty if it has none.
  std::string stem_row_name(std::string_view word, Language language) const;
  void add_stem(TermNumber number, Language language);

  const IndexReader::List& readers_;
  Stemmer* stemmer_;
  const Language language_;  // in which all words have their stems
  TermTable terms_;
  DocumentColumn<uint32_t> further_languages_{0};  // by term: a bit for each add_stems()
  uint64_t posting_count_ = 0;
  storage::Tree dictionary_{Order::kName, storage::RowTail::kScore, 0};  // the score is the number
  // Names: a stem, a zero byte, the language and the word. The score is the word's number.
  storage::Tree stems_{Order::kName, storage::RowTail::kScore, 0};
};

}  // namespace kvorum::search
