#include "lua/pattern_items.h"

#include <algorithm>
#include <array>
#include <ranges>

#include "base/long_work.h"

namespace kvorum::lua {
namespace {

using Kind = PatternItem::Kind;

constexpr ByteSet byte_range(unsigned char low, unsigned char high) {
  return low > high ? ByteSet() : ~ByteSet() >> (255 - high + low) << low;
}

constexpr ByteSet kAllBytes = ~ByteSet();
constexpr std::array<ByteSet, 256> kSingleBytes = [] {
  std::array<ByteSet, 256> sets;
  for (size_t byte = 0; byte < sets.size(); ++byte) sets[byte].set(byte);
  return sets;
}();

// By the byte that follows a '%'. A capital names the opposite of a class.
constexpr std::array<ByteSet, 256> kEscapedSets = [] {
  const ByteSet lower = byte_range('a', 'z'), upper = byte_range('A', 'Z');
  const ByteSet digit = byte_range('0', '9'), word = lower | upper | digit;
  std::array<ByteSet, 256> sets = kSingleBytes;
  const auto define = [&sets](unsigned char letter, const ByteSet& set) {
    sets[letter] = set;
    sets[letter - 'a' + 'A'] = ~set;
  };
  define('a', lower | upper);
  define('c', byte_range(0, 127) & ~byte_range(' ', '~'));
  define('d', digit);
  define('l', lower);
  define('p', byte_range('!', '~') & ~word);
  define('s', byte_range('\t', '\r') | kSingleBytes[' ']);
  define('u', upper);
  define('w', word);
  define('x', digit | byte_range('a', 'f') | byte_range('A', 'F'));
  define('z', kSingleBytes[0]);
  return sets;
}();

// `text` has its brackets.
ByteSet bytes_of_bracketed(std::string_view text) {
  const bool negated = text[1] == '^';
  const size_t bracket = text.size() - 1;
  const auto byte_at = [text](size_t at) { return static_cast<unsigned char>(text[at]); };
  ByteSet set;
  base::LongLoop loop;
  for (size_t i = negated ? 2 : 1; i < bracket; ++i, loop.step()) {
    if (text[i] == '%') {
      set |= kEscapedSets[byte_at(++i)];
    } else if (text[i + 1] == '-' && i + 2 < bracket) {
      set |= byte_range(byte_at(i), byte_at(i + 2));
      i += 2;
    } else {
      set.set(byte_at(i));
    }
  }
  return negated ? ~set : set;
}

Kind take_quantifier(std::string_view& rest) {
  const size_t at = rest.empty() ? rest.npos : std::string_view("?*+-").find(rest[0]);
  if (at == rest.npos) return Kind::kOne;
  rest.remove_prefix(1);
  return std::array{Kind::kOptional, Kind::kZeroOrMore, Kind::kOneOrMore,
                    Kind::kZeroOrMoreLazy}[at];
}

}  // namespace

void PatternItems::parse_chunk(size_t most_items) {
  std::vector<PatternItem>& items = chunks_.emplace_back();
  items.reserve(std::min(most_items, unparsed_.size()) + 1);
  const PatternItem link{.kind = Kind::kNextChunk,
                         .next_chunk = static_cast<uint8_t>(chunks_.size())};
  base::LongLoop loop;
  for (; items.empty() || items.back().kind < Kind::kNextChunk; loop.step())
    items.push_back(items.size() == most_items ? link : take_item(unparsed_));
  const ByteSet* first_bytes = nullptr;
  for (PatternItem& item : items | std::views::reverse) {
    if (item.kind != Kind::kOpenCapture && item.kind != Kind::kCloseCapture)
      first_bytes = item.kind == Kind::kOne || item.kind == Kind::kOneOrMore ? item.set : nullptr;
    item.first_bytes = first_bytes;
    loop.step();
  }
}

PatternItem PatternItems::malformed(const char* error) {
  error_ = error;
  return {Kind::kMalformed};
}

PatternItem PatternItems::take_item(std::string_view& rest) {
  if (rest.empty()) return {Kind::kEnd};
  if (rest == "$") return {Kind::kEndOfSubject};
  if (rest[0] == '(' || rest[0] == ')') return take_capture(rest);
  if (rest.size() > 1 && rest[0] == '%' && std::string_view("bf0123456789").contains(rest[1]))
    return take_escaped(rest);
  const ByteSet* const set = take_set(rest);
  if (set == nullptr) return {Kind::kMalformed};
  return {.kind = take_quantifier(rest), .set = set};
}

PatternItem PatternItems::take_capture(std::string_view& rest) {
  if (rest[0] == ')') {
    rest.remove_prefix(1);
    const auto open = std::ranges::find_last(captures_, Capture::kUnfinished).begin();
    if (open == captures_.end()) return malformed("invalid pattern capture");
    *open = Capture::kText;
    return {Kind::kCloseCapture, static_cast<uint8_t>(open - captures_.begin())};
  }
  if (captures_.size() == kMaxCaptures) return malformed("too many captures");
  const bool is_position = rest.starts_with("()");
  rest.remove_prefix(is_position ? 2 : 1);
  captures_.push_back(is_position ? Capture::kPosition : Capture::kUnfinished);
  return {Kind::kOpenCapture, static_cast<uint8_t>(captures_.size() - 1)};
}

PatternItem PatternItems::take_escaped(std::string_view& rest) {
  const char name = rest[1];
  rest.remove_prefix(2);
  if (name == 'b') {
    if (rest.size() < 2) return malformed("unbalanced pattern");
    const PatternItem item{.kind = Kind::kBalanced, .opening = rest[0], .closing = rest[1]};
    rest.remove_prefix(2);
    return item;
  }
  if (name == 'f') {
    if (!rest.starts_with('[')) return malformed("missing '[' after '%f' in pattern");
    const ByteSet* const set = take_set(rest);
    return {.kind = set == nullptr ? Kind::kMalformed : Kind::kFrontier, .set = set};
  }
  const auto capture = static_cast<uint8_t>(name - '1');
  if (capture >= captures_.size() || captures_[capture] == Capture::kUnfinished)
    return malformed("invalid capture index");
  return {Kind::kBackReference, capture};
}

const ByteSet* PatternItems::take_set(std::string_view& rest) {
  size_t size = rest[0] == '%' ? 2 : 1;
  if (rest[0] == '[') {
    const size_t first = rest.starts_with("[^") ? 2 : 1;  // which may be a ']'
    base::LongLoop loop;
    for (size = first; size < rest.size() && (size == first || rest[size] != ']'); loop.step())
      size += rest[size] == '%' ? 2 : 1;
    ++size;
  }
  if (size > rest.size()) {
    error_ =
        rest[0] == '%' ? "malformed pattern (ends with '%')" : "malformed pattern (missing ']')";
    return nullptr;
  }
  const std::string_view text = rest.substr(0, size);
  rest.remove_prefix(size);
  if (text[0] == '[') return &bracketed_sets_.emplace_front(bytes_of_bracketed(text));
  const auto last = static_cast<unsigned char>(text.back());
  return text[0] == '%' ? &kEscapedSets[last] : last == '.' ? &kAllBytes : &kSingleBytes[last];
}

}  // namespace kvorum::lua
