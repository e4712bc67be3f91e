// One search index. It is a cache that each node derives from its keys: nothing of it is logged or
// saved. Belongs to the node's loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "storage/keyspace/entry.h"
#include "storage/search/covered_keys.h"
#include "storage/search/definition.h"
#include "storage/search/documents.h"
#include "storage/search/extract_maker.h"
#include "storage/search/index_reader.h"
#include "storage/search/number_column.h"
#include "storage/search/stemmer.h"
#include "storage/search/term_column.h"
#include "storage/search/vectors/vector_column.h"
#include "storage/values/relocation.h"

namespace kvorum::search {

class Index {
 public:
  // Keys with a failed field (extract.h), at this moment.
  struct Failures {
    size_t count = 0;
    std::string last_error, last_key;  // as this node has met them
  };

  // `definition` outlives the index, except for release() and the destructor.
  Index(const Definition& definition, uint64_t hash_seed);
  ~Index() { end_readers(); }
  Index(const Index&) = delete;
  Index& operator=(const Index&) = delete;

  // Makes the index show `entry` for the key. Null, or one that it does not cover: nothing.
  // False: that would take more than the room, and the index is of no further use.
  // REQUIRES: the key has one of the prefixes.
  bool update(std::string_view key, const storage::Entry* entry, ExtractMaker& maker,
              size_t room_bytes = SIZE_MAX);
  // Counts the key at once, and leaves its value to a later update().
  void list(const storage::Entry& entry);
  // Call it when fields were appended to the definition. All keys count as listed again, but their
  // rows stay.
  void add_new_fields();
  // Valid until that key is updated. REQUIRES: listed() > 0.
  [[nodiscard]] std::string_view next_listed_key();

  // See Documents::show_only().
  void show_only(const Slots* slots) { documents_.show_only(slots); }
  // These three leave the hidden documents out.
  [[nodiscard]] size_t shown_size() const { return size() - documents_.hidden().size(); }
  [[nodiscard]] uint64_t shown_length() const { return total_length_ - documents_.hidden_length(); }
  // It may stop counting at `enough`.
  [[nodiscard]] uint32_t count_shown(const PostingList& postings,
                                     uint32_t enough = UINT32_MAX) const;
  // With LANGUAGE_FIELD. A word keeps a stem when the last key of that language loses the word, and
  // another shard may not know of that stem. So a form must count only in keys of its language.
  [[nodiscard]] uint32_t count_shown_in(Language language, const PostingList& postings) const;

  [[nodiscard]] IndexReader::List& readers() { return readers_; }
  // Call it before the keyspace changes or loses an entry with one of the prefixes.
  void value_changes(const storage::Entry& entry);
  void end_readers();

  [[nodiscard]] const Definition& definition() const { return definition_; }
  [[nodiscard]] const Documents& documents() const { return documents_; }
  [[nodiscard]] const TermColumn& words() const { return words_; }
  [[nodiscard]] const TermColumn& missing_fields() const { return missing_fields_; }
  // REQUIRES: the field has that type.
  [[nodiscard]] const TermColumn& tags(const Field& field) const { return *column(field).tags; }
  [[nodiscard]] const NumberColumn& numbers(const Field& field) const {
    return *column(field).numbers;
  }
  [[nodiscard]] const VectorColumn& vectors(const Field& field) const {
    return *column(field).vectors;
  }
  // Visits the keys by the time at which they or their first field expire, until it gets false.
  void visit_expiring_keys(absl::FunctionRef<bool(std::string_view key)> visit) const;
  [[nodiscard]] std::span<VectorColumn* const> vector_columns() const { return vector_columns_; }
  [[nodiscard]] Stemmer& stemmer() const { return *stemmer_; }
  [[nodiscard]] Language language_of(DocumentNumber document) const { return languages_[document]; }

  // With the listed keys.
  [[nodiscard]] size_t size() const { return documents_.size(); }
  // The keys of which it has not read all fields yet.
  [[nodiscard]] size_t listed() const { return listed_; }
  [[nodiscard]] uint64_t total_length() const { return total_length_; }
  [[nodiscard]] uint64_t row_count() const;
  [[nodiscard]] const Failures& failures() const { return failures_; }
  [[nodiscard]] const Failures& failures(const Field& field) const {
    return column(field).failures;
  }
  [[nodiscard]] size_t memory_bytes() const;
  // Estimates what the listed keys and so many further ones will add, by those that have been read.
  [[nodiscard]] size_t unread_bytes(size_t unlisted_keys) const;

  // Frees a little. True: there is more. Nothing else may be done with the index afterwards.
  bool release();
  // As LargeValue::relocate_parts().
  uint64_t relocate(uint64_t cursor, storage::Relocation& relocation);

 private:
  struct Column {
    std::unique_ptr<TermColumn> tags;
    std::unique_ptr<NumberColumn> numbers;
    std::unique_ptr<VectorColumn> vectors;
    Failures failures;
  };

  struct Sizes {
    size_t cell_bytes = 0, row_bytes = 0, vector_bytes = 0;
  };

  Sizes sizes() const;
  bool has_unread_fields(const Document& document) const {
    return !document.is_free() && document.fields < columns_.size();
  }
  const Column& column(const Field& field) const { return columns_[field.number]; }
  void replace_rows(DocumentNumber number, const ExtractMaker::Result& made);
  // Takes the document out of the sums.
  void uncount(DocumentNumber number);
  void register_column(TermColumn& column);
  // Without the documents and the vectors.
  size_t column_bytes() const;

  const Definition& definition_;
  const uint64_t hash_seed_;
  const CoveredKeys covered_;
  const std::unique_ptr<Stemmer> stemmer_;
  IndexReader::List readers_;
  Documents documents_;
  std::vector<Column> columns_;  // one for each field
  TermColumn words_, missing_fields_;
  NumberColumn expiries_{true};
  DocumentColumn<Language> languages_;  // empty without LANGUAGE_FIELD
  // Of all the above.
  std::vector<storage::Tree*> trees_;
  std::vector<TermTable*> term_tables_;
  std::vector<VectorColumn*> vector_columns_;
  size_t listed_ = 0;
  size_t cell_bytes_ = 0;           // of the extracts that have been read, without their keys
  DocumentNumber next_listed_ = 0;  // none below it is listed
  Sizes sizes_before_build_;
  uint64_t total_length_ = 0;
  Failures failures_;
};

}  // namespace kvorum::search
