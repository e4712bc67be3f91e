#include "storage/search/extract_maker.h"

#include <algorithm>
#include <cmath>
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

uint32_t saturated(uint64_t count) {
  return static_cast<uint32_t>(std::min<uint64_t>(count, UINT32_MAX));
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
  highest_frequency_ = 0;
  for (const Term& term : terms_) {
    highest_frequency_ = std::max(highest_frequency_, term.occurrences.frequency);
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
                                        const Document& old, size_t room_bytes) {
  room_bytes_ = room_bytes;
  fits_ = true;
  extract_.clear();
  failures_.clear();
  value_bytes_ = vector_fields_ = 0;
  text_hash_ = stored.hash_seed;
  add_cell(stored.entry.key());
  for (const Field& field : definition.fields) {
    if (absl::Status status = add_field(field, stored); !status.ok())
      failures_.push_back({field.number, std::move(status)});
  }
  add_cell(missing_.take_cell());
  const double expiry_ms = first_expiry_ms(stored.entry);
  add_cell(std::isinf(expiry_ms) ? std::string_view() : bytes_in(expiry_ms));
  Result result;
  if (text_hash_ != stored.hash_seed) {
    add_cell(bytes_in(text_hash_));
    if (Cells old_cells = old.text_cells(); old_cells.next() == bytes_in(text_hash_)) {
      add_cell(old_cells.next());
      result.words = old.words;
    } else {
      result.words = add_words(definition, stored);
    }
  }
  result.score = score_of_key(definition, stored);
  result.extract = extract_;
  result.failures = failures_;
  result.vectors = std::span(vectors_).first(vector_fields_);
  result.fits = fits_;
  return result;
}

absl::Status ExtractMaker::add_field(const Field& field, const IndexedValue& stored) {
  numbers_.clear();
  sort_cell_.clear();
  const bool is_vector = field.type == FieldType::kVector;
  if (is_vector) {
    vectors_.resize(std::max(vectors_.size(), ++vector_fields_));
    vectors_[vector_fields_ - 1].clear();
  }
  const auto before = std::pair(value_bytes_, text_hash_);
  absl::Status status;
  const absl::StatusOr<bool> present = for_each_value(stored, field, [&](std::string_view value) {
    if (status.ok()) status = add_value(field, value);
    if (status.ok() && is_vector)
      status = add_vector(field, value, stored.entry.type() != storage::ValueType::kHash);
  });
  if (!present.ok()) status = present.status();
  const std::string_view values = field.type == FieldType::kTag ? terms_.take_cell() : numbers_;
  add_cell(status.ok() ? values : std::string_view());
  add_cell(status.ok() ? sort_cell_ : kFailedCell);
  if (field.index_missing && !(status.ok() && *present)) missing_.add(field.name);
  if (status.ok()) return status;
  std::tie(value_bytes_, text_hash_) = before;
  if (is_vector) vectors_[vector_fields_ - 1].clear();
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
  if (number.has_value()) numbers_ += bytes_in(*number);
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

WordCounts ExtractMaker::add_words(const Definition& definition, const IndexedValue& stored) {
  uint64_t length = 0;
  for (const Field& field : definition.fields) {
    if (field.bit == 0 || std::ranges::contains(failures_, field.number, &Failure::field)) continue;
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
  add_cell(terms_.take_cell());
  return {saturated(length), saturated(terms_.highest_frequency())};
}

void ExtractMaker::trim() {
  constexpr size_t kKeptBytes = 64 << 10;
  if (failures_.empty() && std::max(value_bytes_, extract_.size()) <= kKeptBytes) return;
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
