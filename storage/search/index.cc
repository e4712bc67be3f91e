#include "storage/search/index.h"

#include <algorithm>
#include <cmath>
#include <ranges>
#include <utility>

#include "base/check.h"
#include "base/long_work.h"
#include "storage/search/errors.h"

namespace kvorum::search {

Index::Index(const Definition& definition, uint64_t hash_seed)
    : definition_(definition),
      hash_seed_(hash_seed),
      covered_(definition),
      stemmer_(std::make_unique<Stemmer>()),
      documents_(hash_seed),
      words_(hash_seed, readers_, stemmer_.get(), definition.language),
      missing_fields_(hash_seed, readers_),
      languages_(definition.language),
      trees_{&documents_.tree(), &expiries_.tree()} {
  register_column(words_);
  register_column(missing_fields_);
  add_new_fields();
}

void Index::register_column(TermColumn& column) {
  trees_.append_range(column.trees());
  term_tables_.push_back(&column.table());
}

void Index::add_new_fields() {
  CHECK(definition_.fields.size() > columns_.size());
  sizes_before_build_ = sizes();
  listed_ = documents_.size();
  next_listed_ = 0;
  for (const Field& field : definition_.fields | std::views::drop(columns_.size())) {
    Column& column = columns_.emplace_back();
    if (field.type == FieldType::kTag) {
      column.tags = std::make_unique<TermColumn>(hash_seed_, readers_);
      register_column(*column.tags);
    } else if (field.type == FieldType::kVector) {
      column.vectors = std::make_unique<VectorColumn>(field.vector);
      vector_columns_.push_back(column.vectors.get());
    } else if (field.type != FieldType::kText) {
      column.numbers = std::make_unique<NumberColumn>(!field.no_index);
      trees_.push_back(&column.numbers->tree());
    }
  }
}

bool Index::update(std::string_view key, const storage::Entry* entry, ExtractMaker& maker,
                   size_t room_bytes) {
  const std::optional<DocumentNumber> known = documents_.find(key);
  const bool stays = entry != nullptr && covered_.has({*entry, hash_seed_});
  if (!known.has_value() && !stays) return true;
  const DocumentNumber number = known.has_value() ? *known : documents_.add(key);
  for (IndexReader* reader : readers_) reader->document_changes(number, !stays);
  if (known.has_value()) uncount(number);
  if (!stays) {
    replace_rows(number, {});
    documents_.remove(number);
    if (documents_.size() == 0) languages_.clear();
    return true;
  }
  Document& document = documents_[number];
  const auto tags = [this](const Field& field) -> TermColumn& { return *column(field).tags; };
  const ExtractMaker::Result made =
      maker.make(definition_, {*entry, hash_seed_}, {tags, words_, missing_fields_}, document,
                 documents_.figures_of(number).length, room_bytes);
  if (made.fits) {
    replace_rows(number, made);
    documents_.set_extract(number, made.extract);
    document.word_bytes = made.word_bytes;
    if (definition_.language_field.has_value()) {
      languages_.set(number, search::language_of({*entry, hash_seed_}, definition_));
      words_.add_stems(document.words(), languages_[number]);
    }
  }
  documents_.set_indexed(number, entry->stamp().hlc, made.figures);
  document.fields = static_cast<uint16_t>(columns_.size());
  document.has_failures = !made.failures.empty();
  total_length_ += made.figures.length;
  cell_bytes_ += document.size - document.key().size();
  failures_.count += document.has_failures ? 1 : 0;
  for (const ExtractMaker::Failure& failure : made.failures) {
    for (Failures* failures : {&failures_, &columns_[failure.field].failures}) {
      failures->last_error = std::string(failure.cause.message());
      failures->last_key = excerpt(entry->key());
    }
  }
  maker.trim();
  return made.fits;
}

void Index::uncount(DocumentNumber number) {
  const Document& document = documents_[number];
  listed_ -= has_unread_fields(document) ? 1 : 0;
  failures_.count -= document.has_failures ? 1 : 0;
  if (!documents_.indexed().has(number)) return;
  total_length_ -= documents_.figures_of(number).length;
  cell_bytes_ -= document.size - document.key().size();
}

void Index::replace_rows(DocumentNumber number, const ExtractMaker::Result& made) {
  for (size_t i = 0; i < vector_columns_.size(); ++i)
    vector_columns_[i]->replace(number,
                                made.vectors.empty() ? VectorBlock() : std::move(made.vectors[i]));
  Document& document = documents_[number];
  const auto replace_terms = [number](TermColumn& column, std::string_view from,
                                      std::string_view to) {
    if (from != to) column.replace(number, {from}, {to});
  };
  Cells before = Cells(document.extract()).skip(1), after = Cells(made.extract).skip(1);
  for (size_t i = 0; i < columns_.size(); ++i) {
    Column& column = columns_[i];
    Cells none({});
    Cells& old = i < document.fields ? before : none;
    const std::string_view from = old.next(), to = after.next();
    if (column.tags != nullptr) replace_terms(*column.tags, from, to);
    if (column.numbers != nullptr) column.numbers->replace(number, from, to);
    column.failures.count -= old.next() == kFailedCell ? 1 : 0;
    column.failures.count += after.next() == kFailedCell ? 1 : 0;
  }
  replace_terms(missing_fields_, before.next(), after.next());
  expiries_.replace(number, before.next(), after.next());
  const TermCell words = {made.extract.substr(made.extract.size() - made.word_bytes)};
  if (document.words().bytes == words.bytes) return;
  const uint64_t highest_frequency = words_.replace(number, document.words(), words);
  document.highest_frequency =
      static_cast<uint32_t>(std::min<uint64_t>(highest_frequency, UINT32_MAX));
}

void Index::visit_expiring_keys(absl::FunctionRef<bool(std::string_view key)> visit) const {
  expiries_.visit({-HUGE_VAL, HUGE_VAL},
                  [&](DocumentNumber number, double) { return visit(documents_[number].key()); });
}

void Index::value_changes(const storage::Entry& entry) {
  if (readers_.empty() || entry.type() != definition_.type) return;
  const std::optional<DocumentNumber> number = documents_.find(entry.key());
  if (!number.has_value()) return;
  for (IndexReader* reader : readers_) reader->value_changes(*number, entry);
}

void Index::end_readers() {
  for (IndexReader* reader : std::exchange(readers_, {})) reader->index_dropped();
}

void Index::list(const storage::Entry& entry) {
  if (documents_.find(entry.key()).has_value() || !covered_.has({entry, hash_seed_})) return;
  next_listed_ = std::min(next_listed_, documents_.add(entry.key()));
  ++listed_;
}

std::string_view Index::next_listed_key() {
  for (; !has_unread_fields(documents_[next_listed_]); ++next_listed_)
    CHECK(next_listed_ + 1 < documents_.end());
  return documents_[next_listed_].key();
}

uint32_t Index::count_shown(const PostingList& postings, uint32_t enough) const {
  const DocumentSet& hidden = documents_.hidden();
  if (hidden.size() == 0) return postings.size();
  uint32_t shown = 0;
  base::LongLoop loop;
  for (PostingList::Cursor cursor(postings, 0); !cursor.at_end() && shown < enough;
       cursor.skip(cursor.run().size()), loop.step(16)) {
    for (const Posting& posting : cursor.run()) shown += hidden.has(posting.document) ? 0 : 1;
  }
  return shown;
}

uint32_t Index::count_shown_in(Language language, const PostingList& postings) const {
  const DocumentSet& hidden = documents_.hidden();
  uint32_t shown = 0;
  base::LongLoop loop;
  for (PostingList::Cursor cursor(postings, 0); !cursor.at_end();
       cursor.skip(cursor.run().size()), loop.step(16)) {
    for (const Posting& each : cursor.run())
      shown += language_of(each.document) == language && !hidden.has(each.document) ? 1 : 0;
  }
  return shown;
}

uint64_t Index::row_count() const {
  uint64_t rows = words_.posting_count();
  for (const Column& column : columns_) {
    if (column.tags != nullptr) rows += column.tags->posting_count();
    if (column.numbers != nullptr) rows += column.numbers->tree().size();
  }
  return rows;
}

size_t Index::column_bytes() const {
  size_t bytes = expiries_.memory_bytes() + languages_.memory_bytes() + words_.memory_bytes();
  for (const storage::Tree* tree : std::span(trees_).subspan(1)) bytes += tree->memory_bytes();
  for (const TermTable* table : term_tables_) bytes += table->memory_bytes();
  for (const Column& column : columns_)
    bytes += column.numbers == nullptr ? 0 : column.numbers->memory_bytes();
  return bytes;
}

size_t Index::memory_bytes() const {
  constexpr size_t kEmptyBytes = 8 << 10;  // with its stemmer and the usual stop words
  size_t bytes = kEmptyBytes + columns_.size() * (sizeof(Field) + sizeof(Column)) +
                 trees_.size() * sizeof(storage::Tree) + term_tables_.size() * sizeof(TermTable) +
                 documents_.memory_bytes() + trees_.front()->memory_bytes() + column_bytes();
  for (const VectorColumn* column : vector_columns_) bytes += column->memory_bytes();
  return bytes;
}

Index::Sizes Index::sizes() const {
  Sizes sizes{.cell_bytes = cell_bytes_, .row_bytes = column_bytes()};
  for (const VectorColumn* column : vector_columns_)
    sizes.vector_bytes += column->bytes_of_vectors();
  return sizes;
}

size_t Index::unread_bytes(size_t unlisted_keys) const {
  const size_t read = documents_.size() - listed_, unread = listed_ + unlisted_keys;
  if (read == 0) return 0;
  const auto growth = [now = sizes(), this](size_t Sizes::*part) {
    return now.*part - std::min(now.*part, sizes_before_build_.*part);
  };
  const size_t cell_bytes = growth(&Sizes::cell_bytes);
  size_t row_bytes = growth(&Sizes::row_bytes);
  // The first keys bring most of the terms, and nearly empty leaves. Going by their rows would
  // refuse writes at a node that has room.
  if (read < unread / 16) row_bytes = std::min(row_bytes, cell_bytes);
  const size_t bytes = cell_bytes + row_bytes + growth(&Sizes::vector_bytes);
  // A key's name is in its extract, and in the tree of the documents.
  const size_t name_bytes = 2 * (documents_.memory_bytes() - cell_bytes_) / documents_.size();
  return bytes / read * unread + (name_bytes - sizeof(Document)) * unlisted_keys;
}

bool Index::release() {
  constexpr size_t kBlocks = 256;
  for (VectorColumn* column : vector_columns_) {
    if (column->release(kBlocks)) return true;
  }
  for (TermTable* table : term_tables_) {
    if (table->release(kBlocks)) return true;
  }
  while (trees_.size() > 1 && !trees_.back()->release(kBlocks)) trees_.pop_back();
  return trees_.size() > 1 || trees_.front()->release(kBlocks) || documents_.release(kBlocks);
}

// The cursor counts the documents, then the tables of terms, and then the rows of the trees.
uint64_t Index::relocate(uint64_t cursor, storage::Relocation& relocation) {
  constexpr uint64_t kDocumentsPerStep = 64, kFirstOfTables = uint64_t{1} << 32,
                     kFirstOfTrees = 2 * kFirstOfTables;
  if (cursor >= kFirstOfTrees) {
    const uint64_t next = storage::Tree::relocate(trees_, cursor - kFirstOfTrees, relocation);
    return next == 0 ? 0 : kFirstOfTrees + next;
  }
  if (cursor >= kFirstOfTables) {
    const size_t table = cursor - kFirstOfTables;
    if (table >= term_tables_.size()) return kFirstOfTrees;
    return term_tables_[table]->relocate_some(relocation) ? cursor : cursor + 1;
  }
  const uint64_t end = std::min<uint64_t>(cursor + kDocumentsPerStep, documents_.end());
  expiries_.relocate_page_at(static_cast<DocumentNumber>(cursor), relocation);
  languages_.relocate_page_at(static_cast<DocumentNumber>(cursor), relocation);
  for (const Column& column : columns_) {
    if (column.numbers != nullptr)
      column.numbers->relocate_page_at(static_cast<DocumentNumber>(cursor), relocation);
  }
  for (; cursor < end; ++cursor)
    documents_.relocate(static_cast<DocumentNumber>(cursor), relocation);
  return cursor < documents_.end() ? cursor : kFirstOfTables;
}

}  // namespace kvorum::search
