#include "storage/json/scanner.h"

namespace kvorum::json {

Kind kind_of(std::string_view value) {
  switch (byte_at(value, 0)) {
    case '{':
      return Kind::kObject;
    case '[':
      return Kind::kArray;
    case '"':
      return Kind::kString;
    case 't':
    case 'f':
      return Kind::kBoolean;
    case 'n':
      return Kind::kNull;
    default:
      return Kind::kNumber;
  }
}

size_t string_end(std::string_view text, size_t begin) {
  base::LongLoop loop;
  for (size_t at = text.find('"', begin + 1); at != text.npos; at = text.find('"', at + 1)) {
    size_t escapes = at;
    while (escapes > begin && text[escapes - 1] == '\\') --escapes;
    if ((at - escapes) % 2 == 0) return at + 1;
    loop.step();
  }
  return text.size();
}

size_t value_end(std::string_view text, size_t begin) {
  if (begin >= text.size()) return text.size();
  if (text[begin] == '"') return string_end(text, begin);
  size_t at = begin + 1;
  if (!opens(text[begin])) {
    while (at < text.size() && text[at] != ',' && !closes(text[at])) ++at;
    return at;
  }
  for (size_t depth = 1; at < text.size(); base::keep_alive()) {
    const size_t stop = std::min(text.size(), at + base::kStretchBytes);
    while (at < stop) {
      const char c = text[at];
      at = c == '"' ? string_end(text, at) : at + 1;
      if (opens(c)) ++depth;
      if (closes(c) && --depth == 0) return at;
    }
  }
  return at;
}

size_t depth_of(std::string_view values) {
  size_t depth = 0, deepest = 0;
  base::LongLoop loop;
  for (size_t at = 0; at < values.size(); loop.step()) {
    const char c = values[at];
    at = c == '"' ? string_end(values, at) : at + 1;
    if (opens(c)) deepest = std::max(deepest, ++depth);
    if (closes(c) && depth > 0) --depth;
  }
  return deepest;
}

size_t count_children(std::string_view value) {
  size_t count = 0;
  for (Children children(value); children.next();) ++count;
  return count;
}

bool Children::next() {
  const char before = byte_at(text_, end());
  if (begin_ == container_ ? !opens(before) : before != ',') return false;
  loop_.step_over(end_ - begin_);
  const size_t name = end_ + 1;
  if (closes(byte_at(text_, name))) return false;
  const size_t value = text_[container_] == '{' ? string_end(text_, name) + 1 : name;
  if (value >= text_.size()) return false;
  name_begin_ = name;
  begin_ = value;
  return true;
}

}  // namespace kvorum::json
