#include "lua/pattern.h"

#include <algorithm>
#include <cctype>

#include "lua/stack.h"

namespace kvorum::lua {
namespace {

constexpr int kMaxPatternDepth = 1000;

// `name` is what follows a '%'.
bool class_contains(unsigned char name, unsigned char byte) {
  const auto unless_capital = [name](bool contains) { return contains == (name >= 'a'); };
  switch (std::tolower(name)) {
    case 'a':
      return unless_capital(std::isalpha(byte));
    case 'c':
      return unless_capital(std::iscntrl(byte));
    case 'd':
      return unless_capital(std::isdigit(byte));
    case 'l':
      return unless_capital(std::islower(byte));
    case 'p':
      return unless_capital(std::ispunct(byte));
    case 's':
      return unless_capital(std::isspace(byte));
    case 'u':
      return unless_capital(std::isupper(byte));
    case 'w':
      return unless_capital(std::isalnum(byte));
    case 'x':
      return unless_capital(std::isxdigit(byte));
    case 'z':
      return unless_capital(byte == 0);
    default:
      return name == byte;
  }
}

bool is_quantifier(char c) { return c == '*' || c == '+' || c == '-' || c == '?'; }

}  // namespace

bool Matcher::search(size_t from, bool anchored) {
  for (begin_ = from; begin_ <= subject_.size(); ++begin_) {
    count_ = 0;
    if (match(begin_, pattern_, 0)) return true;
    if (anchored) break;
  }
  return false;
}

void Matcher::push_capture(int index) const {
  if (index == 0 && count_ == 0) return push_string(state_, text());
  if (index >= count_) fail(state_, "invalid capture index");
  const Capture& capture = captures_[index];
  if (capture.kind == Capture::kOpen) fail(state_, "unfinished capture");
  if (capture.kind == Capture::kPosition) return lua_pushinteger(state_, capture.begin + 1);
  push_string(state_, subject_.substr(capture.begin, capture.end - capture.begin));
}

int Matcher::push_captures() const {
  const int count = std::max(count_, 1);
  luaL_checkstack(state_, count, "too many captures");
  for (int i = 0; i < count; ++i) push_capture(i);
  return count;
}

bool Matcher::match(size_t at, std::string_view rest, int depth) {
  if (depth > kMaxPatternDepth) fail(state_, "pattern too complex");
  while (at != kNoMatch) {
    step();
    if (rest.empty() || rest == "$") {
      end_ = at;
      return rest.empty() || at == subject_.size();
    }
    if (rest[0] == '(') return open_capture(at, rest.substr(1), depth + 1);
    if (rest[0] == ')') return close_capture(at, rest.substr(1), depth + 1);
    const char escaped = rest.size() > 1 && rest[0] == '%' ? rest[1] : '\0';
    if (escaped == 'b') {
      at = skip_balanced(at, rest);
    } else if (escaped == 'f') {
      at = skip_frontier(at, rest);
    } else if (escaped >= '0' && escaped <= '9') {
      at = skip_back_reference(at, rest);
    } else {
      const std::string_view item = take_item(rest);
      if (!rest.empty() && is_quantifier(rest[0])) return match_repeated(at, item, rest, depth + 1);
      at = item_matches(item, at) ? at + 1 : kNoMatch;
    }
  }
  return false;
}

bool Matcher::match_repeated(size_t at, std::string_view item, std::string_view rest, int depth) {
  const char quantifier = rest[0];
  rest.remove_prefix(1);
  if (quantifier == '-') {
    while (!match(at, rest, depth)) {
      if (!item_matches(item, at++)) return false;
    }
    return true;
  }
  const size_t most = quantifier == '?' ? 1 : subject_.size();
  size_t count = 0;
  while (count < most && item_matches(item, at + count)) ++count;
  for (; count > 0; --count) {
    if (match(at + count, rest, depth)) return true;
  }
  return quantifier != '+' && match(at, rest, depth);
}

bool Matcher::open_capture(size_t at, std::string_view rest, int depth) {
  if (count_ == kMaxCaptures) fail(state_, "too many captures");
  const bool is_position = rest.starts_with(')');
  captures_[count_++] = {is_position ? Capture::kPosition : Capture::kOpen, at, at};
  if (match(at, rest.substr(is_position ? 1 : 0), depth)) return true;
  --count_;
  return false;
}

bool Matcher::close_capture(size_t at, std::string_view rest, int depth) {
  int index = count_ - 1;
  while (index >= 0 && captures_[index].kind != Capture::kOpen) --index;
  if (index < 0) fail(state_, "invalid pattern capture");
  captures_[index].kind = Capture::kText;
  captures_[index].end = at;
  if (match(at, rest, depth)) return true;
  captures_[index].kind = Capture::kOpen;
  return false;
}

size_t Matcher::skip_balanced(size_t at, std::string_view& rest) {
  if (rest.size() < 4) fail(state_, "unbalanced pattern");
  const char opening = rest[2];
  const char closing = rest[3];
  rest.remove_prefix(4);
  if (!subject_.substr(at).starts_with(opening)) return kNoMatch;
  for (size_t open = 1; ++at < subject_.size(); step()) {
    if (subject_[at] == closing) {
      if (--open == 0) return at + 1;
    } else if (subject_[at] == opening) {
      ++open;
    }
  }
  return kNoMatch;
}

size_t Matcher::skip_frontier(size_t at, std::string_view& rest) {
  rest.remove_prefix(2);
  if (!rest.starts_with('[')) fail(state_, "missing '[' after '%%f' in pattern");
  const std::string_view set = take_item(rest);
  const char before = at > 0 ? subject_[at - 1] : '\0';
  const char after = at < subject_.size() ? subject_[at] : '\0';
  return !set_contains(set, before) && set_contains(set, after) ? at : kNoMatch;
}

size_t Matcher::skip_back_reference(size_t at, std::string_view& rest) {
  const int index = rest[1] - '1';
  rest.remove_prefix(2);
  if (index < 0 || index >= count_ || captures_[index].kind == Capture::kOpen) {
    fail(state_, "invalid capture index");
  }
  const Capture& capture = captures_[index];
  if (capture.kind == Capture::kPosition) return kNoMatch;
  const std::string_view earlier = subject_.substr(capture.begin, capture.end - capture.begin);
  return subject_.substr(at).starts_with(earlier) ? at + earlier.size() : kNoMatch;
}

std::string_view Matcher::take_item(std::string_view& rest) {
  size_t size = 1;
  if (rest[0] == '%') {
    if (rest.size() == 1) fail(state_, "malformed pattern (ends with '%%')");
    size = 2;
  } else if (rest[0] == '[') {
    const size_t first = rest.starts_with("[^") ? 2 : 1;  // which may be a ']'
    for (size = first; size < rest.size() && (size == first || rest[size] != ']'); step()) {
      size += rest[size] == '%' ? 2 : 1;
    }
    if (++size > rest.size()) fail(state_, "malformed pattern (missing ']')");
  }
  const std::string_view item = rest.substr(0, size);
  rest.remove_prefix(size);
  return item;
}

bool Matcher::item_matches(std::string_view item, size_t at) {
  step();
  if (at >= subject_.size()) return false;
  if (item[0] == '%') return class_contains(item[1], subject_[at]);
  if (item[0] == '[') return set_contains(item, subject_[at]);
  return item[0] == '.' || item[0] == subject_[at];
}

bool Matcher::set_contains(std::string_view set, unsigned char byte) {
  const bool negated = set[1] == '^';
  const size_t bracket = set.size() - 1;
  for (size_t i = negated ? 2 : 1; i < bracket; ++i) {
    step();
    const unsigned char low = set[i];
    if (low == '%') {
      if (class_contains(set[++i], byte)) return !negated;
      continue;
    }
    if (set[i + 1] == '-' && i + 2 < bracket) i += 2;
    if (low <= byte && byte <= static_cast<unsigned char>(set[i])) return !negated;
  }
  return negated;
}

}  // namespace kvorum::lua
