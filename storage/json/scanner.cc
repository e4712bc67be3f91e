#include "storage/json/scanner.h"

#include "storage/json/index.h"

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
  size_t open = 1;
  return close_brackets(text, at, open);
}

size_t close_brackets(std::string_view text, size_t at, size_t& open) {
  for (size_t depth = open; at < text.size(); open = depth, base::keep_alive()) {
    const size_t stop = std::min(text.size(), at + base::kStretchBytes);
    while (at < stop) {
      const char c = text[at];
      at = c == '"' ? string_end(text, at) : at + 1;
      if (opens(c)) ++depth;
      if (closes(c) && --depth == 0) {
        open = 0;
        return at;
      }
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

size_t Document::value_end(size_t begin) const {
  return index == nullptr ? json::value_end(text, begin) : index->value_end(text, begin);
}

size_t count_children(const Document& document, size_t container) {
  Children children(document, container);
  static_cast<void>(children.find_number(SIZE_MAX));
  return children.count();
}

bool Children::next() {
  const std::string_view text = document_.text;
  const char before = byte_at(text, end());
  if (begin_ == container_ ? !opens(before) : before != ',') return false;
  loop_.step_over(end_ - begin_);
  const size_t name = end_ + 1;
  if (closes(byte_at(text, name))) return false;
  const size_t value = text[container_] == '{' ? string_end(text, name) + 1 : name;
  if (value >= text.size()) return false;
  name_begin_ = name;
  begin_ = value;
  ++count_;
  return true;
}

void Children::go_before(ChildPlace place) {
  begin_ = end_ = place.offset - 1;
  count_ = place.number;
}

void Children::skip_ahead_to(ChildPlace place) {
  if (place.number > count_) go_before(place);
}

bool Children::find_number(size_t number) {
  if (document_.index != nullptr && number > count_)
    skip_ahead_to(document_.index->place_by_number(container_, number));
  while (count_ <= number) {
    if (!next()) return false;
  }
  return true;
}

bool Children::find_offset(size_t offset) {
  if (count_ > 0 && end() > offset) return true;
  if (document_.index != nullptr)
    skip_ahead_to(document_.index->place_by_offset(container_, offset));
  while (next()) {
    if (end() > offset) return true;
  }
  return false;
}

bool Children::has_name_table() const {
  return document_.index != nullptr && document_.index->make_name_table(document_.text, container_);
}

bool Children::find_name(std::string_view wanted) {
  const auto find_before = [&](size_t stop) {
    while (next() && name_begin_ < stop) {
      if (name() == wanted) return true;
    }
    return false;
  };
  if (!has_name_table()) return find_before(SIZE_MAX);
  return document_.index->search_name(container_, wanted, [&](ChildPlace first, size_t stop) {
    go_before(first);
    return find_before(stop);
  });
}

}  // namespace kvorum::json
