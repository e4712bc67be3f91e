// The parser's fast path, for a "usual" command: an array of at most kUsualArguments bulk strings
// that has arrived completely. Any thread.
#pragma once

#include <algorithm>
#include <cstddef>

#include "resp/limits.h"

namespace kvorum::resp {

inline constexpr size_t kUsualArguments = 8;

inline constexpr ptrdiff_t kPlainCountBytes = 4;

inline unsigned digit_at(const char* p) {
  return static_cast<unsigned>(static_cast<unsigned char>(*p)) - unsigned{'0'};
}

// Continues read_plain_count() from the third digit on: `value` holds the two before `p`.
inline bool read_long_count(const char* p, const char*& cursor, const char* end, size_t& value) {
  const char* const last = std::min(end - 2, p + 8);
  size_t number = value;
  for (; p <= last; ++p) {
    if (*p == '\r') {
      value = number;
      cursor = p + 2;
      return true;
    }
    if (digit_at(p) > 9) return false;
    number = number * 10 + digit_at(p);
  }
  return false;
}

// Reads "123\r\n" at `cursor` and moves past it. Returns false and does not move `cursor` for
// anything else: the line may be incomplete, wrong, negative or just unusual. In a pipeline this is
// most of the parser's work, so the first digits are handled without a loop.
[[gnu::always_inline]] inline bool read_plain_count(const char*& cursor, const char* end,
                                                    size_t& value) {
  const char* const p = cursor;
  const unsigned first = digit_at(p);
  if (first > 9) return false;
  if (p[1] == '\r') {
    value = first;
    cursor = p + 3;
    return true;
  }
  const unsigned second = digit_at(p + 1);
  if (first == 0 || second > 9) return false;
  value = first * 10 + second;
  if (p[2] != '\r') return read_long_count(p + 2, cursor, end, value);
  cursor = p + 4;
  return true;
}

// Calls `argument(index, data, bytes)` for each argument, moves `cursor` past them and returns
// their number. Returns 0, possibly after some calls, if the input is not a usual command.
template <class Argument>
[[gnu::always_inline]] inline size_t read_usual_command(const char*& cursor, const char* end,
                                                        const Limits& limits,
                                                        const Argument& argument) {
  if (end - cursor < 1 + kPlainCountBytes || *cursor != '*') return 0;
  const char* at = cursor + 1;
  size_t count = 0;
  if (!read_plain_count(at, end, count)) return 0;
  if (count - 1 >= kUsualArguments || count > limits.max_arguments) return 0;
  const size_t max_bulk_bytes = limits.max_bulk_bytes;
  for (size_t i = 0; i < count; ++i) {
    size_t bytes = 0;
    if (end - at < 1 + kPlainCountBytes || *at != '$') return 0;
    if (!read_plain_count(++at, end, bytes)) return 0;
    if (bytes > max_bulk_bytes || static_cast<size_t>(end - at) < bytes + 2) return 0;
    argument(i, at, bytes);
    at += bytes + 2;
  }
  cursor = at;
  return count;
}

}  // namespace kvorum::resp
