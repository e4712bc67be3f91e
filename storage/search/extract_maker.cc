#include "storage/search/extract_maker.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstring>
#include <tuple>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/disk/sized_bytes.h"
#include "storage/search/errors.h"
#include "storage/search/folding.h"
#include "storage/search/limits.h"
#include "storage/search/numbers.h"
#include "storage/search/unicode.h"
#include "storage/search/vectors/vector_bytes.h"
#include "storage/values/digest.h"

namespace kvorum::search {
namespace {

float score_of_key(const Definition& definition, const IndexedValue& stored) {
  std::optional<double> score;
  if (definition.score_field.has_value()) {
    std::ignore = for_each_value(stored, *definition.score_field,
                                 [&](std::string_view value) { score = parse_real(value); });
  }
  return static_cast<float>(std::clamp(score.value_or(definition.score), -1e30, 1e30));
}

// Infinite if nothing of it expires.
double first_expiry_ms(const storage::Entry& entry) {
  const double of_key = entry.expiry_ms() == 0 ? HUGE_VAL : static_cast<double>(entry.expiry_ms());
  if (!entry.fields_expire()) return of_key;
  return std::min(of_key, static_cast<double>(entry.first_field_expiry_ms()));
}

template <class Number>
std::string_view bytes_in(const Number& number) {
  return {reinterpret_cast<const char*>(&number), sizeof(number)};
}

}  // namespace

ExtractMaker::Result ExtractMaker::make(const Definition& definition, const IndexedValue& stored,
                                        const Columns& columns, const Document& old,
                                        uint32_t old_length, size_t room_bytes) {
  room_bytes_ = room_bytes;
  fits_ = true;
  extract_.clear();
  missing_.clear();
  failures_.clear();
  vectors_.clear();
  value_bytes_ = 0;
  text_hash_ = stored.hash_seed;
  add_cell(stored.entry.key());
  for (const Field& field : definition.fields) {
    if (absl::Status status = add_field(field, stored, columns); !status.ok())
      failures_.push_back({field.number, std::move(status)});
  }
  add_cell(missing_);
  const double expiry_ms = first_expiry_ms(stored.entry);
  add_cell(std::isinf(expiry_ms) ? std::string_view() : bytes_in(expiry_ms));
  Result result;
  if (text_hash_ != stored.hash_seed) {
    add_cell(bytes_in(text_hash_));
    if (Cells old_cells = old.text_cells(); old_cells.next() == bytes_in(text_hash_)) {
      cell_ = old.words().bytes;
      result.figures.length = old_length;
    } else {
      result.figures.length = add_words(definition, stored, columns.words);
    }
    add_cell(cell_);
    result.word_bytes = static_cast<uint32_t>(cell_.size());
  }
  result.figures.score = score_of_key(definition, stored);
  result.extract = extract_;
  result.failures = failures_;
  result.vectors = vectors_;
  result.fits = fits_;
  return result;
}

absl::Status ExtractMaker::add_field(const Field& field, const IndexedValue& stored,
                                     const Columns& columns) {
  cell_.clear();
  sort_cell_.clear();
  values_.clear();
  const bool is_vector = field.type == FieldType::kVector;
  const bool is_hash = stored.entry.type() == storage::ValueType::kHash;
  const auto before = std::pair(value_bytes_, text_hash_);
  absl::Status status;
  const absl::StatusOr<bool> present = for_each_value(stored, field, [&](std::string_view value) {
    if (status.ok()) status = add_value(field, value);
    if (status.ok() && is_vector)
      status = is_hash ? check_vector_blob(field.vector, value) : add_json_vector(field, value);
  });
  if (!present.ok()) status = present.status();
  // Only now, as the tags of a field that fails must not enter the column.
  if (status.ok() && field.type == FieldType::kTag) add_tags(field, columns.tags(field));
  if (is_vector) {
    vectors_.push_back(!status.ok() || !*present ? VectorBlock()
                       : is_hash ? VectorBlock::of_value(find_in_hash(stored, field))
                                 : VectorBlock::copy_of(values_));
  }
  add_cell(status.ok() ? cell_ : std::string_view());
  add_cell(status.ok() ? sort_cell_ : kFailedCell);
  if (field.index_missing && !(status.ok() && *present))
    add_term(field.name, columns.missing_fields, missing_);
  if (status.ok()) return status;
  std::tie(value_bytes_, text_hash_) = before;
  return status;
}

absl::Status ExtractMaker::add_value(const Field& field, std::string_view value) {
  value_bytes_ += value.size() + 1;
  if (value_bytes_ > kMaxIndexedBytes)
    return absl::OutOfRangeError("The indexed fields of a key are limited to 64 MiB");
  if (field.sortable && field.type != FieldType::kNumeric && sort_cell_.empty())
    sort_cell_ = base::concat("$", field.sorts_as_written ? std::string(value) : fold_case(value));
  std::optional<double> number;
  if (field.type == FieldType::kNumeric) {
    number = parse_real(value);
    if (!number.has_value())
      return absl::InvalidArgumentError(
          base::concat("Invalid numeric value: '", excerpt(value), "'"));
  } else if (field.type == FieldType::kGeo) {
    const std::optional<storage::GeoPoint> point = parse_point(value);
    if (!point.has_value())
      return absl::InvalidArgumentError(base::concat("Invalid geo string: '", excerpt(value), "'"));
    number = static_cast<double>(storage::score_of_point(*point));
  } else if (field.type == FieldType::kTag && !field.no_index) {
    storage::append_row({.name = value}, storage::RowTail::kNothing, values_);
  } else if (field.bit != 0) {
    const uint64_t field_hash = storage::hash_key(field.name, text_hash_);
    text_hash_ = storage::hash_key(value, field_hash);
  }
  if (number.has_value()) cell_ += bytes_in(*number);
  return absl::OkStatus();
}

absl::Status ExtractMaker::add_json_vector(const Field& field, std::string_view value) {
  if (values_.size() == kMaxVectorsOfKey * field.vector.bytes()) {
    return absl::OutOfRangeError(
        base::concat("A field of a key is limited to ", kMaxVectorsOfKey, " vectors"));
  }
  return append_json_vector(field.vector, value, values_);
}

void ExtractMaker::add_tags(const Field& field, TermColumn& column) {
  for (Cells values(values_); !values.at_end();) {
    for_each_tag(values.next(), field.separator, [&](std::string_view tag) {
      if (tag.empty() && !field.index_empty) return;
      tag_ = tag;
      if (!field.case_sensitive) make_lower(tag_);
      add_term(tag_, column, cell_);
    });
  }
}

uint32_t ExtractMaker::add_words(const Definition& definition, const IndexedValue& stored,
                                 TermColumn& column) {
  cell_.clear();
  uint64_t length = 0;
  for (const Field& field : definition.fields) {
    if (field.bit == 0 || std::ranges::contains(failures_, field.number, &Failure::field)) continue;
    const auto weight = static_cast<uint64_t>(std::clamp(field.weight, 1.0, double{kMaxWeight}));
    std::ignore = for_each_value(stored, field, [&](std::string_view value) {
      storage::append_varint(value_mark({weight, field.bit}), cell_);
      if (value.empty() && field.index_empty) add_term({}, column, cell_);
      size_t words = 0;
      const bool has_forms = field.cutting == Cutting::kFolded && !field.no_stem;
      for_each_word(value, field.cutting, [&](std::string_view word, std::string_view source) {
        if (definition.stop_words.has(word, source, field.cutting)) return;
        storage::append_row({.name = word}, storage::RowTail::kNothing, waiting_words_);
        if (++words % TermTable::kMaxPrefetched == 0) add_waiting_words(column);
        if (has_forms) add_accented_form(word, source, column);
      });
      add_waiting_words(column);
      length += words * weight;
    });
  }
  return static_cast<uint32_t>(std::min<uint64_t>(length, UINT32_MAX));
}

void ExtractMaker::add_accented_form(std::string_view word, std::string_view source,
                                     TermColumn& column) {
  const std::string form = accented_form(word, source);
  if (form.empty()) return;
  add_waiting_words(column);
  storage::append_varint(kFormMark, cell_);
  add_term(form, column, cell_);
}

void ExtractMaker::add_waiting_words(TermColumn& column) {
  std::array<std::string_view, TermTable::kMaxPrefetched> buffer;
  size_t count = 0;
  for (Cells cells(waiting_words_); !cells.at_end();) buffer[count++] = cells.next();
  column.prefetch(std::span(buffer).first(count));
  for (const std::string_view word : std::span(buffer).first(count)) add_term(word, column, cell_);
  waiting_words_.clear();
}

void ExtractMaker::trim() {
  vectors_.clear();
  constexpr size_t kKeptBytes = 64 << 10;
  if (failures_.empty() && std::max(value_bytes_, extract_.size()) <= kKeptBytes) return;
  ExtractMaker empty;
  std::swap(*this, empty);
}

// An entry is in the cell, the extract and its copy, and may get a posting. A new term is in the
// table and two dictionaries, and has a tally for a moment.
void ExtractMaker::add_term(std::string_view term, TermColumn& column, std::string& cell) {
  if (!fits_) return;
  const uint64_t terms_before = column.term_count();
  storage::append_varint(column.find_or_add(term), cell);
  const size_t bytes = 24 + (column.term_count() == terms_before ? 0 : 320 + 5 * term.size());
  fits_ = bytes <= room_bytes_;
  room_bytes_ -= std::min(bytes, room_bytes_);
}

void ExtractMaker::add_cell(std::string_view cell) {
  storage::append_row({.name = cell}, storage::RowTail::kNothing, extract_);
}

}  // namespace kvorum::search
