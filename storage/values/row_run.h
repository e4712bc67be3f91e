// Searches contiguous rows (encoded collection elements): a tree leaf, or a small collection stored
// inline with its key. For elements.cc and tree.cc only. Pure functions, any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "storage/values/row.h"

namespace kvorum::storage {

class RowRun {
 public:
  // `stride`: the result of stride() for these rows if it is known, else 0.
  RowRun(const char* begin, const char* end, RowTail tail, size_t stride = 0)
      : begin_(begin), end_(end), tail_(tail), stride_(stride) {}

  // The stride of a run that has this row only.
  [[nodiscard]] static uint8_t stride_of(std::string_view row) {
    const bool fits = row.size() <= UINT8_MAX && static_cast<uint8_t>(row[0]) < row_format::kLong;
    return fits ? static_cast<uint8_t>(row.size()) : 0;
  }
  // The size of each row, if they all have one size and their names begin at their second byte;
  // else 0. Such rows (ids, times, counters) can be reached without reading those before them.
  [[nodiscard]] uint8_t stride() const {
    uint8_t stride = 0;
    Row row;
    for (const char* at = begin_; at < end_; at += stride) {
      const uint8_t own = stride_of({at, load_row(at, tail_, row)});
      if (own == 0 || (at != begin_ && own != stride)) return 0;
      stride = own;
    }
    return stride;
  }

  [[nodiscard]] uint64_t count() const {
    if (stride_ != 0) return bytes() / static_cast<uint32_t>(stride_);
    uint64_t rows = 0;
    walk([&rows](std::string_view, double) {
      ++rows;
      return false;
    });
    return rows;
  }

  // These return where the row begins, or the end of the run.
  [[nodiscard]] const char* at_rank(uint64_t rank) const {
    if (rank == 0) return begin_;
    if (stride_ == 0) return walk([&rank](std::string_view, double) { return rank-- == 0; });
    return rank < bytes() && rank * stride_ < bytes() ? begin_ + rank * stride_ : end_;
  }
  [[nodiscard]] const char* find(std::string_view name) const {
    if (name.size() >= sizeof(uint64_t)) return find_by_words<uint64_t>(name);
    if (name.size() >= sizeof(uint32_t)) return find_by_words<uint32_t>(name);
    if (!name.empty()) return find_by_words<uint8_t>(name);
    return walk([](std::string_view own, double) { return own.empty(); });
  }
  // The first row for which is_before(name, score) is false. REQUIRES: it is false for all later
  // rows too.
  template <typename Test>
  [[nodiscard]] const char* partition_point(Test is_before) const {
    if (stride_ == 0 || begin_ == end_) {
      return walk([&](std::string_view name, double score) { return !is_before(name, score); });
    }
    // Returns all ones or all zeros, to avoid branches: half of them would be mispredicted.
    const auto mask_at = [&](const char* at) {
      const std::string_view name(at + 1, static_cast<uint8_t>(*at));
      return -static_cast<size_t>(is_before(name, score_behind(name)));
    };
    const char* first = begin_;
    for (uint64_t left = count(); left > 1; left -= left / 2) {
      const size_t half = left / 2 * stride_;
      first += half & mask_at(first + half);
    }
    return first + (stride_ & mask_at(first));
  }

 private:
  [[nodiscard]] uint32_t bytes() const { return static_cast<uint32_t>(end_ - begin_); }

  [[nodiscard]] double score_behind(std::string_view name) const {
    double score = 0;
    if (tail_ == RowTail::kScore) std::memcpy(&score, name.data() + name.size(), sizeof(score));
    return score;
  }

  // The first row for which is_wanted(name, score) holds.
  template <typename Test>
  [[gnu::always_inline]] const char* walk(Test is_wanted) const {
    switch (tail_) {
      case RowTail::kNothing:
        return walk_rows<RowTail::kNothing>(is_wanted);
      case RowTail::kValue:
        return walk_rows<RowTail::kValue>(is_wanted);
      case RowTail::kScore:
        return walk_rows<RowTail::kScore>(is_wanted);
    }
    return end_;
  }

  template <RowTail kTail, typename Test>
  [[gnu::always_inline]] const char* walk_rows(Test is_wanted) const {
    const char* at = begin_;
    if (at == end_) return at;
    Row row;
    const ptrdiff_t step = load_row(at, kTail, row) - at;
    // As long as the lengths of rows are those of the first, the processor need not wait for each
    // length to know where the next row is.
    if (static_cast<uint8_t>(*at) < row_format::kLong && row.value.size() < 0x80) {
      const size_t size = row.name.size();
      const char name_length = *at;
      const auto value_length = static_cast<char>(row.value.size());
      while (*at == name_length && (kTail != RowTail::kValue || at[1 + size] == value_length)) {
        if (kTail == RowTail::kScore) std::memcpy(&row.score, at + 1 + size, sizeof(row.score));
        if (is_wanted(std::string_view(at + 1, size), row.score)) return at;
        if ((at += step) == end_) return at;
      }
    }
    while (at < end_) {
      const char* next = load_row(at, kTail, row);
      if (is_wanted(row.name, row.score)) break;
      at = next;
    }
    return at;
  }

  // Compares both ends of names first: that tells nearly all of them apart, without a call.
  // REQUIRES: the name is no shorter than a word.
  template <typename Word>
  [[nodiscard]] const char* find_by_words(std::string_view name) const {
    const size_t size = name.size();
    const size_t last_at = size - sizeof(Word);
    const auto first = load_little_endian<Word>(name.data());
    const auto last = load_little_endian<Word>(name.data() + last_at);
    const auto begins_with_name = [&](const char* own) {
      if (load_little_endian<Word>(own + last_at) != last) [[likely]] {
        return false;
      }
      return load_little_endian<Word>(own) == first &&
             (size <= 2 * sizeof(Word) || std::memcmp(own, name.data(), size) == 0);
    };
    if (stride_ == 0) {
      return walk([&](std::string_view own, double) {
        return own.size() == size && begins_with_name(own.data());
      });
    }
    if (size >= stride_) return end_;
    const char* at = begin_;
    while (at < end_ && !(begins_with_name(at + 1) && static_cast<uint8_t>(*at) == size)) {
      at += stride_;
    }
    return at;
  }

  const char* const begin_;
  const char* const end_;
  const RowTail tail_;
  const size_t stride_;
};

}  // namespace kvorum::storage
