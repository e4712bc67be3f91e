#include "lua/pattern.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "lua/stack.h"

namespace kvorum::lua {
namespace {

constexpr int kMaxPatternDepth = 1000;

// The letters that name a class after a '%', and for each byte a bit for each class that has it.
constexpr std::string_view kClassLetters = "acdlpsuwxz";
constexpr std::array<uint16_t, 256> kClassesOfByte = [] {
  std::array<uint16_t, 256> classes{};
  for (int byte = 0; byte < 128; ++byte) {
    const auto within = [byte](char low, char high) { return low <= byte && byte <= high; };
    const bool lower = within('a', 'z'), upper = within('A', 'Z'), digit = within('0', '9');
    const bool word = lower || upper || digit;
    const std::array<bool, kClassLetters.size()> in_class = {
        lower || upper,
        !within(' ', '~'),
        digit,
        lower,
        within('!', '~') && !word,
        byte == ' ' || within('\t', '\r'),
        upper,
        word,
        digit || within('a', 'f') || within('A', 'F'),
        byte == 0};
    for (size_t i = 0; i < in_class.size(); ++i) classes[byte] |= in_class[i] << i;
  }
  return classes;
}();
constexpr std::array<uint16_t, 256> kClassOfLetter = [] {
  std::array<uint16_t, 256> classes{};
  for (size_t i = 0; i < kClassLetters.size(); ++i) {
    classes[kClassLetters[i]] = classes[kClassLetters[i] - 'a' + 'A'] = 1 << i;
  }
  return classes;
}();

// `name` is what follows a '%'. A capital names the opposite class.
bool class_contains(unsigned char name, unsigned char byte) {
  if (kClassOfLetter[name] == 0) return name == byte;
  return ((kClassesOfByte[byte] & kClassOfLetter[name]) != 0) == (name >= 'a');
}

// `set` has its brackets. Adds the entries that it has looked at to `steps`.
bool set_contains(std::string_view set, unsigned char byte, size_t& steps) {
  const bool negated = set[1] == '^';
  const size_t bracket = set.size() - 1;
  for (size_t i = negated ? 2 : 1; i < bracket; ++i) {
    ++steps;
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

[[gnu::always_inline]] inline bool item_contains(std::string_view item, char byte, size_t& steps) {
  ++steps;
  if (item[0] == '%') return class_contains(item[1], byte);
  if (item[0] == '[') return set_contains(item, byte, steps);
  return item[0] == '.' || item[0] == byte;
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
    if (rest.empty() || (rest.size() == 1 && rest[0] == '$')) {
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
  for (size_t count = count_matching(item, at, most); count > 0; --count) {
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
  size_t steps = 0;
  const bool enters = !set_contains(set, before, steps) && set_contains(set, after, steps);
  step(steps);
  return enters ? at : kNoMatch;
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
  size_t steps = 0;
  const bool matches = at < subject_.size() && item_contains(item, subject_[at], steps);
  step(steps);
  return matches;
}

size_t Matcher::count_matching(std::string_view item, size_t at, size_t most) {
  constexpr size_t kStepsAtOnce = 128;
  const std::string_view text = subject_.substr(at, most);
  size_t count = 0, steps = 0;
  for (; count < text.size() && item_contains(item, text[count], steps); ++count) {
    if (steps >= kStepsAtOnce) step(std::exchange(steps, 0));
  }
  step(steps);
  return count;
}

}  // namespace kvorum::lua
