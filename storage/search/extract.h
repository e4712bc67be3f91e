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
// | last | the words of all text fields in their order, as terms |
//
// A field has *failed* if its value does not fit its type or a limit. It then counts as missing.
// Terms are their numbers in a TermColumn, as varints: common words come early, and get low ones.
// Vectors are in their columns alone.
// Extracts are only in memory. Pure.
#pragma once

#include <array>
#include <bit>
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
// The same for a word or tag in one column. Both differ between nodes, so they decide no order.
using TermNumber = uint32_t;

// Reads cells in their order. Those past the end are empty.
class Cells {
 public:
  explicit Cells(std::string_view extract) : rest_(extract) {}

  [[nodiscard]] bool at_end() const { return rest_.empty(); }
  std::string_view next() {
    if (at_end()) return {};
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
[[nodiscard]] inline std::string_view sort_cell_in(std::string_view extract, size_t field) {
  return Cells(extract).skip(2 + 2 * field).next();
}
[[nodiscard]] inline bool has_failed_in(std::string_view extract, size_t field) {
  return sort_cell_in(extract, field) == kFailedCell;
}
[[nodiscard]] inline std::optional<std::string_view> sort_text_in(std::string_view extract,
                                                                  size_t field) {
  const std::string_view cell = sort_cell_in(extract, field);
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

// Of a term in one document.
struct Occurrences {
  bool operator==(const Occurrences&) const = default;
  void operator+=(const Occurrences& more) {
    frequency += more.frequency;
    fields |= more.fields;
    next_words |= more.next_words;
  }

  uint64_t frequency = 0;  // each counts as the weight of its field
  TextFields fields = 0;
  uint8_t next_words = 0;  // the OR of word_hint() for all words that come directly after it
};
// A hash of a word: three bits of eight. If a posting's next_words lack a bit of a phrase's next
// word, the document cannot match, and its extract is not read.
[[nodiscard]] inline uint8_t word_hint(TermNumber term) {
  static constexpr auto kAll = [] {
    std::array<uint8_t, 56> all = {};
    for (unsigned bits = 0, count = 0; count < all.size(); ++bits) {
      if (std::popcount(bits) == 3) all[count++] = static_cast<uint8_t>(bits);
    }
    return all;
  }();
  return kAll[term % kAll.size()];
}

// Among words, each value of a text field begins with a *mark*, which has the field's weight and
// bit.
inline constexpr uint32_t kFirstValueMark = 0xf800'0000;
// No value has the weight 0. The term after this mark is another *form* of the word before it, and
// has the same position.
inline constexpr uint32_t kFormMark = kFirstValueMark;
inline constexpr uint64_t kMaxWeight = 1'000'000;
[[nodiscard]] inline uint32_t value_mark(const Occurrences& once) {
  const uint64_t low = absl::Uint128Low64(once.fields), high = absl::Uint128High64(once.fields);
  const int bit = low != 0 ? std::countr_zero(low) : 64 + std::countr_zero(high);
  return kFirstValueMark | static_cast<uint32_t>(once.frequency) << 7 | static_cast<uint32_t>(bit);
}
[[nodiscard]] inline Occurrences occurrence_after(uint32_t mark) {
  return {(mark - kFirstValueMark) >> 7, TextFields(1) << static_cast<int>(mark % 128)};
}

// Reads a cell of terms. Its *entries* are term numbers and marks.
struct TermCell {
  // Calls visit(uint32_t).
  template <class Visit>
  void for_each_entry(Visit visit) const {
    for (const char* at = bytes.data(); at != bytes.data() + bytes.size();) {
      // No branch tells one byte from two, as it would be mispredicted half of the time.
      const unsigned low = static_cast<uint8_t>(*at), more = low >> 7;
      const unsigned high = static_cast<uint8_t>(at[more]) * more;
      uint64_t entry = (low & 0x7f) | high << 7;
      if (high < 0x80) [[likely]] {
        at += 1 + more;
      } else {
        at = storage::row_format::load_varint(at, entry);
      }
      visit(static_cast<uint32_t>(entry));
    }
  }
  // Calls visit(TermNumber, const Occurrences&, bool is_form) for each single occurrence, without
  // next_words.
  template <class Visit>
  void for_each_term(Visit visit) const {
    Occurrences once = {1, 1};
    bool is_form = false;
    for_each_entry([&](uint32_t entry) {
      if (entry < kFirstValueMark) {
        visit(entry, once, is_form);
      } else if (entry != kFormMark) {
        once = occurrence_after(entry);
      }
      is_form = entry == kFormMark;
    });
  }
  // False: after no `first` comes a `second` or a mark. It is much quicker than reading the
  // entries. REQUIRES: the cell begins with a mark.
  [[nodiscard]] bool may_have_pair(TermNumber first, TermNumber second) const;
  [[nodiscard]] Occurrences occurrences_of(TermNumber term) const {
    Occurrences all;
    for_each_term([&](TermNumber each, const Occurrences& once, bool) {
      if (each == term) all += once;
    });
    return all;
  }

  std::string_view bytes;
};

}  // namespace kvorum::search
