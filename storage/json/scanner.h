// Finds values in normalised text (text.h) without parsing it. On other bytes the results mean
// nothing, but stay in bounds, and every loop ends. Any thread.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/long_work.h"

namespace kvorum::json {

class Index;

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
// Goes on from `at` until so many open brackets are closed, or the text ends.
[[nodiscard]] size_t close_brackets(std::string_view text, size_t at, size_t& open);

// 0 for a scalar, 1 for [1]. For values with commas between, that of the deepest.
[[nodiscard]] size_t depth_of(std::string_view values);

// A text, and its index if it has one (index.h). The index saves time, and changes no result.
struct Document {
  template <std::convertible_to<std::string_view> Text>
  Document(const Text& text, Index* index = nullptr) : text(text), index(index) {}

  [[nodiscard]] size_t value_end(size_t begin) const;

  std::string_view text;
  Index* index;
};

// Where a child begins, with its name, and how many come before it.
struct ChildPlace {
  size_t offset = 0;
  size_t number = 0;
};

[[nodiscard]] size_t count_children(const Document& document, size_t container = 0);

// The elements of an array or the members of an object: `for (Children c(text); c.next();)`.
// A child is scanned only when its end is needed, so descending into it costs nothing.
class Children {
 public:
  explicit Children(const Document& document, size_t container = 0)
      : document_(document), container_(container), begin_(container), end_(container) {}

  [[nodiscard]] bool next();
  // Makes that child the next one. REQUIRES: it is one of this container.
  void go_before(ChildPlace place);

  // These three go to a child, by the index if there is one. False: there is none, and all have
  // been passed. The first two never go back.
  [[nodiscard]] bool find_number(size_t number);
  [[nodiscard]] bool find_offset(size_t offset);        // the first that ends after it
  [[nodiscard]] bool find_name(std::string_view name);  // REQUIRES: none has been passed yet
  // True if find_name() does not have to scan this object.
  [[nodiscard]] bool has_name_table() const;

  size_t container() const { return container_; }
  // How many have been reached, the current one included.
  size_t count() const { return count_; }
  // With its quotes and escapes; empty in an array.
  std::string_view name() const { return between(document_.text, name_begin_, begin_ - 1); }
  size_t name_begin() const { return name_begin_; }  // in an array the same as begin()
  size_t begin() const { return begin_; }
  size_t end() {
    if (end_ < begin_) end_ = document_.value_end(begin_);
    return end_;
  }
  std::string_view value() { return between(document_.text, begin_, end()); }
  // What scanning up to here takes without an index.
  size_t scanned_bytes() const { return std::max(begin_, end_) - container_; }

 private:
  void skip_ahead_to(ChildPlace place);

  Document document_;
  size_t container_;
  size_t name_begin_ = 0;
  size_t begin_;
  size_t end_;  // below begin_ while unknown
  size_t count_ = 0;
  base::LongLoop loop_;
};

}  // namespace kvorum::json
