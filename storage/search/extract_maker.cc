#include "storage/search/extract_maker.h"

#include <algorithm>
#include <cstring>
#include <tuple>

#include "base/long_work.h"
#include "base/text.h"
#include "storage/search/errors.h"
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

}  // namespace

void TermList::add(std::string_view term, Occurrences occurrences) {
  uint64_t front = 0;
  for (size_t i = 0; i < std::min(term.size(), sizeof(front)); ++i)
    front |= uint64_t{static_cast<uint8_t>(term[i])} << (56 - 8 * i);
  terms_.push_back({front, static_cast<uint32_t>(texts_.size()), static_cast<uint32_t>(term.size()),
                    occurrences});
  texts_ += term;
  // A long text repeats its words, and must not take memory for each.
  constexpr size_t kManyTerms = 4096;
  if (terms_.size() > kManyTerms + 2 * joined_) sort_and_join();
}

void TermList::sort_and_join() {
  base::LongLoop loop;
  std::ranges::sort(terms_, [&](const Term& a, const Term& b) {
    loop.step();
    return a.front != b.front ? a.front < b.front : text_of(a) < text_of(b);
  });
  joined_ = 0;
  for (const Term& term : terms_) {
    Term* const last = joined_ == 0 ? nullptr : &terms_[joined_ - 1];
    if (last != nullptr && last->front == term.front && text_of(*last) == text_of(term)) {
      last->occurrences.frequency += term.occurrences.frequency;
      last->occurrences.fields |= term.occurrences.fields;
    } else {
      terms_[joined_++] = term;
    }
  }
  terms_.resize(joined_);
}

std::string_view TermList::take_cell() {
  if (terms_.size() > 1) sort_and_join();
  cell_.clear();
  std::string value;
  for (const Term& term : terms_) {
    value.clear();
    if (term.occurrences.frequency != 0) append_occurrences(term.occurrences, value);
    storage::append_row({.name = text_of(term), .value = value}, storage::RowTail::kValue, cell_);
  }
  terms_.clear();
  texts_.clear();
  joined_ = 0;
  return cell_;
}

ExtractMaker::Result ExtractMaker::make(const Definition& definition, const IndexedValue& stored,
                                        std::string_view old, uint32_t old_length,
                                        size_t room_bytes) {
  room_bytes_ = room_bytes;
  fits_ = true;
  extract_.clear();
  value_bytes_ = vector_fields_ = 0;
  text_hash_ = stored.hash_seed;
  add_cell(stored.entry.key());
  const size_t key_bytes = extract_.size();
  Result result;
  for (const Field& field : definition.fields) {
    result.error = add_field(field, stored);
    if (result.error.ok()) continue;
    std::ignore = missing_.take_cell();
    result.failed_field = definition.number_of(field);
    result.extract = std::string_view(extract_).substr(0, key_bytes);
    return result;
  }
  add_cell(missing_.take_cell());
  if (text_hash_ != stored.hash_seed) {
    const std::string_view hash(reinterpret_cast<const char*>(&text_hash_), sizeof(text_hash_));
    add_cell(hash);
    Cells old_cells = text_cells_in(old, definition.fields.size());
    const bool same_text = old_cells.next() == hash;
    result.length = same_text ? old_length : add_words(definition, stored);
    add_cell(same_text ? old_cells.next() : terms_.take_cell());
  }
  result.score = score_of_key(definition, stored);
  result.extract = extract_;
  result.vectors = std::span(vectors_).first(vector_fields_);
  result.fits = fits_;
  return result;
}

bool ExtractMaker::accepts(const Definition& definition, const IndexedValue& stored) {
  fits_ = false;
  extract_.clear();
  value_bytes_ = vector_fields_ = 0;
  const bool is_valid = std::ranges::all_of(
      definition.fields, [&](const Field& field) { return add_field(field, stored).ok(); });
  std::ignore = missing_.take_cell();
  return is_valid;
}

absl::Status ExtractMaker::add_field(const Field& field, const IndexedValue& stored) {
  numbers_.clear();
  sort_cell_.clear();
  const bool is_vector = field.type == FieldType::kVector;
  if (is_vector) {
    vectors_.resize(std::max(vectors_.size(), ++vector_fields_));
    vectors_[vector_fields_ - 1].clear();
  }
  absl::Status status;
  const absl::StatusOr<bool> present = for_each_value(stored, field, [&](std::string_view value) {
    if (status.ok()) status = add_value(field, value);
    if (status.ok() && is_vector)
      status = add_vector(field, value, stored.entry.type() != storage::ValueType::kHash);
  });
  add_cell(field.type == FieldType::kTag ? terms_.take_cell() : numbers_);
  add_cell(sort_cell_);
  if (!present.ok()) return present.status();
  if (!*present && field.index_missing) missing_.add(field.name);
  return status;
}

absl::Status ExtractMaker::add_value(const Field& field, std::string_view value) {
  value_bytes_ += value.size() + 1;
  if (value_bytes_ > kMaxIndexedBytes)
    return absl::OutOfRangeError("The indexed fields of a key are limited to 64 MiB");
  if (field.sortable && field.type != FieldType::kNumeric && sort_cell_.empty())
    sort_cell_ = base::concat("$", field.sorts_as_written ? std::string(value) : to_lower(value));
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
  } else if (field.bit != 0) {
    const uint64_t field_hash = storage::hash_key(field.name, text_hash_);
    text_hash_ = storage::hash_key(value, field_hash);
  } else if (field.type == FieldType::kTag && !field.no_index) {
    for_each_tag(value, field.separator, [&](std::string_view tag) {
      if (tag.empty() && !field.index_empty) return;
      tag_ = tag;
      if (!field.case_sensitive) make_lower(tag_);
      add_term(tag_);
    });
  }
  if (number.has_value()) numbers_.append(reinterpret_cast<const char*>(&*number), sizeof(double));
  return absl::OkStatus();
}

absl::Status ExtractMaker::add_vector(const Field& field, std::string_view value, bool is_json) {
  std::string& vectors = vectors_[vector_fields_ - 1];
  if (vectors.size() == kMaxVectorsOfKey * field.vector.bytes()) {
    return absl::OutOfRangeError(
        base::concat("A field of a key is limited to ", kMaxVectorsOfKey, " vectors"));
  }
  return append_vector(field.vector, value, is_json, vectors);
}

// Returns the length.
uint32_t ExtractMaker::add_words(const Definition& definition, const IndexedValue& stored) {
  uint64_t length = 0;
  for (const Field& field : definition.fields) {
    if (field.bit == 0) continue;
    const Occurrences once{static_cast<uint64_t>(std::clamp(field.weight, 1.0, 1e6)), field.bit};
    std::ignore = for_each_value(stored, field, [&](std::string_view value) {
      if (value.empty() && field.index_empty) add_term({}, once);
      for_each_word(value, [&](std::string_view word) {
        if (definition.stop_words.has(word)) return;
        add_term(word, once);
        length += once.frequency;
      });
    });
  }
  return static_cast<uint32_t>(std::min<uint64_t>(length, UINT32_MAX));
}

void ExtractMaker::trim() {
  constexpr size_t kKeptBytes = 64 << 10;
  if (std::max(value_bytes_, extract_.size()) <= kKeptBytes) return;
  ExtractMaker empty;
  std::swap(*this, empty);
}

void ExtractMaker::add_term(std::string_view term, Occurrences occurrences) {
  // The extract stands for the terms of earlier fields, each of which has at least three bytes.
  fits_ = fits_ && terms_.needed_bytes() + 16 * extract_.size() <= room_bytes_;
  if (fits_) terms_.add(term, occurrences);
}

void ExtractMaker::add_cell(std::string_view cell) {
  storage::append_row({.name = cell}, storage::RowTail::kNothing, extract_);
}

}  // namespace kvorum::search
