// What an index has taken from one key: its *extract*. An extract tells which rows to remove when
// the key changes, and has the values to sort by. It is a run of *cells*, each a row without a tail
// (storage/values/row.h):
//
// | cell | holds |
// |---|---|
// | first | the key |
// | two for each field | its tags as *terms*, or its numbers; then what it is sorted by |
// | next | the names of its missing fields, as terms |
// | next | the time at which the key or its first field expires, as a number |
// | next | a hash of its text |
// | last | the words of all text fields, as terms |
//
// A field has *failed* if its value does not fit its type or a limit. It then counts as missing.
// Terms are rows with a value, sorted and without repeats. Vectors are in their columns alone.
// Extracts are only in memory. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "storage/search/definition.h"
#include "storage/values/row.h"

namespace kvorum::search {

// The number of a key in one index. It is used again after the key has gone.
using DocumentNumber = uint32_t;

// Reads cells in their order. Those past the end are empty.
class Cells {
 public:
  explicit Cells(std::string_view extract) : rest_(extract) {}

  std::string_view next() {
    if (rest_.empty()) return {};
    storage::Row row;
    const char* const end = load_row(rest_.data(), storage::RowTail::kNothing, row);
    rest_.remove_prefix(static_cast<size_t>(end - rest_.data()));
    return row.name;
  }
  Cells& skip(size_t cells) {
    while (cells-- > 0) next();
    return *this;
  }

 private:
  std::string_view rest_;
};

[[nodiscard]] inline std::string_view key_in(std::string_view extract) {
  return Cells(extract).next();
}
[[nodiscard]] inline std::string_view values_in(std::string_view extract, size_t field) {
  return Cells(extract).skip(1 + 2 * field).next();
}
// A field's second cell is this, or '$' and the text to sort by, or empty if it has no such text.
inline constexpr std::string_view kFailedCell = "!";
[[nodiscard]] inline bool has_failed_in(std::string_view extract, size_t field) {
  return Cells(extract).skip(2 + 2 * field).next() == kFailedCell;
}
[[nodiscard]] inline std::optional<std::string_view> sort_text_in(std::string_view extract,
                                                                  size_t field) {
  const std::string_view cell = Cells(extract).skip(2 + 2 * field).next();
  return cell.starts_with('$') ? std::optional(cell.substr(1)) : std::nullopt;
}

// A cell of numbers has them in the key's order. A place on the earth is its score (earth.h).
[[nodiscard]] inline size_t count_numbers(std::string_view cell) {
  return cell.size() / sizeof(double);
}
[[nodiscard]] inline double number_at(std::string_view cell, size_t at) {
  double number = 0;
  std::memcpy(&number, cell.data() + at * sizeof(double), sizeof(double));
  return number;
}

// Reads a cell of terms.
class TermReader {
 public:
  explicit TermReader(std::string_view cell) : at_(cell.data()), end_(at_ + cell.size()) { next(); }

  void next() {
    has_term = at_ != end_;
    if (has_term) at_ = load_row(at_, storage::RowTail::kValue, term);
  }

  bool has_term = false;
  storage::Row term;

 private:
  const char* at_;
  const char* const end_;
};

// The value of a word's term.
struct Occurrences {
  uint64_t frequency = 0;  // each counts as the weight of its field
  TextFields fields = 0;
};
void append_occurrences(const Occurrences& occurrences, std::string& out);
// An empty value, as of a tag, occurs once in every field.
[[nodiscard]] Occurrences load_occurrences(std::string_view value);

}  // namespace kvorum::search
