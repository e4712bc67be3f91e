// Finds values in normalised text (text.h) without parsing it. On other bytes the results mean
// nothing, but stay in bounds, and every loop ends. Any thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/long_work.h"

namespace kvorum::json {

enum class Kind : uint8_t { kNull, kBoolean, kNumber, kString, kArray, kObject };

// Looks only at the first byte.
[[nodiscard]] Kind kind_of(std::string_view value);

// Zero past the end.
[[nodiscard]] inline char byte_at(std::string_view text, size_t at) {
  return at < text.size() ? text[at] : '\0';
}
// The part of [begin, end) that lies within the text.
[[nodiscard]] inline std::string_view between(std::string_view text, size_t begin, size_t end) {
  end = std::min(end, text.size());
  begin = std::min(begin, end);
  return {text.data() + begin, end - begin};
}
[[nodiscard]] inline bool opens(char c) { return c == '[' || c == '{'; }
[[nodiscard]] inline bool closes(char c) { return c == ']' || c == '}'; }
[[nodiscard]] inline bool is_empty_container(std::string_view value) {
  return value == "[]" || value == "{}";
}

// The offset after the string, or any value, that starts at `begin`.
[[nodiscard]] size_t string_end(std::string_view text, size_t begin);
[[nodiscard]] size_t value_end(std::string_view text, size_t begin);

// 0 for a scalar, 1 for [1]. For values with commas between, that of the deepest.
[[nodiscard]] size_t depth_of(std::string_view values);
[[nodiscard]] size_t count_children(std::string_view value);

// The elements of an array or the members of an object: `for (Children c(text); c.next();)`.
// A child is scanned only when its end is needed, so descending into it costs nothing.
class Children {
 public:
  explicit Children(std::string_view text, size_t container = 0)
      : text_(text), container_(container), begin_(container), end_(container) {}

  [[nodiscard]] bool next();

  // With its quotes and escapes; empty in an array.
  std::string_view name() const { return between(text_, name_begin_, begin_ - 1); }
  size_t name_begin() const { return name_begin_; }  // in an array the same as begin()
  size_t begin() const { return begin_; }
  size_t end() {
    if (end_ < begin_) end_ = value_end(text_, begin_);
    return end_;
  }
  std::string_view value() { return between(text_, begin_, end()); }
  size_t scanned_bytes() const { return std::max(begin_, end_) - container_; }

 private:
  std::string_view text_;
  size_t container_;
  size_t name_begin_ = 0;
  size_t begin_;
  size_t end_;  // below begin_ while unknown
  base::LongLoop loop_;
};

}  // namespace kvorum::json
