#include "storage/json/path.h"

#include <charconv>

#include "base/text.h"
#include "storage/json/patterns.h"
#include "storage/json/quoting.h"
#include "storage/json/scanner.h"
#include "storage/json/text.h"

namespace kvorum::json {
namespace {

bool is_ascii(char c) { return static_cast<uint8_t>(c) < 0x80; }

bool fits_bare_name(char c) {
  constexpr std::string_view kReserved = ".[]()*,'\"\\<>=!&|?";
  return static_cast<uint8_t>(c) > ' ' && kReserved.find(c) == kReserved.npos;
}

// Each method reads what it names, or returns false with error_ set.
class PathParser {
 public:
  explicit PathParser(std::string_view text) : text_(text) {}

  absl::StatusOr<Path> parse() {
    Path path;
    path.legacy = !text_.starts_with("$.") && !text_.starts_with("$[");
    if (!path.legacy) ++at_;
    if (!starts_step() && !step(path.steps.emplace_back())) return error_;
    if (steps(path.steps) && at_ < text_.size()) fail("expected '.' or '['");
    path.has_doubtful_pattern = has_doubtful_pattern_;
    if (!error_.ok()) return error_;
    return path;
  }

 private:
  char peek() {
    loop_.step();
    return byte_at(text_, at_);
  }
  bool fail(std::string_view what) {
    error_ =
        absl::InvalidArgumentError(base::concat("invalid path: ", what, " at column ", at_ + 1));
    return false;
  }
  bool take(std::string_view word) {
    if (!text_.substr(at_).starts_with(word)) return false;
    at_ += word.size();
    return true;
  }
  void skip_blanks() {
    while (peek() == ' ' || peek() == '\t' || peek() == '\n' || peek() == '\r') ++at_;
  }
  bool take_token(std::string_view word) {
    skip_blanks();
    return take(word);
  }
  bool count_part() { return ++parts_ <= kMaxPathParts || fail("too many parts"); }

  bool starts_step() {
    skip_blanks();
    return peek() == '.' || peek() == '[';
  }

  bool steps(std::vector<Step>& out) {
    while (starts_step()) {
      out.emplace_back().descends = take(".") && take(".");
      if (!step(out.back())) return false;
    }
    return true;
  }

  bool step(Step& out) {
    if (!take_token("[")) return count_part() && bare_selector(out.selectors.emplace_back());
    do {
      if (!count_part() || !selector(out.selectors.emplace_back())) return false;
    } while (take_token(","));
    return take("]") || fail("expected ']'");
  }

  bool bare_selector(Selector& out) {
    if (take("*")) return true;
    const size_t begin = at_;
    while (fits_bare_name(peek())) ++at_;
    if (at_ == begin) return fail("expected a name");
    out.type = Selector::kName;
    out.name = base::concat("\"", between(text_, begin, at_), "\"");
    // The name may become part of a document, so it has to be UTF-8.
    return std::ranges::all_of(out.name, is_ascii) || normalize_token(out.name, begin, "bad name");
  }

  bool selector(Selector& out) {
    if (take_token("*")) return true;
    if (take("?")) {
      out.type = Selector::kCondition;
      return nested_condition(out.condition.emplace_back());
    }
    if (peek() == '"' || peek() == '\'') {
      out.type = Selector::kName;
      return string(out.name);
    }
    const bool has_index = take_integer(out.start);
    out.type = take_token(":") ? Selector::kSlice : Selector::kIndex;
    if (out.type == Selector::kIndex)
      return has_index || fail("expected an index or a quoted name");
    take_integer(out.end);
    if (take_token(":")) take_integer(out.stride);
    return out.stride > 0 || fail("the step must be positive");
  }

  bool take_integer(int64_t& out) {
    skip_blanks();
    const auto [end, error] = std::from_chars(text_.data() + at_, text_.data() + text_.size(), out);
    if (error == std::errc::invalid_argument) return false;
    if (error != std::errc()) out = peek() == '-' ? INT64_MIN : INT64_MAX;
    at_ = static_cast<size_t>(end - text_.data());
    return true;
  }

  // In either kind of quotes, with JSON's escapes and \'.
  bool string(std::string& out) {
    const size_t begin = at_;
    const char quote = text_[at_++];
    for (out = '"'; peek() != quote; ++at_) {
      const bool escaped = take("\\");
      if (at_ == text_.size()) return fail("expected a closing quote");
      std::string quoted;
      append_quoted(quoted, text_.substr(at_, 1));
      if (escaped && peek() != '\'') {
        out += {'\\', peek()};
      } else {
        out.append(quoted, 1, quoted.size() - 2);
      }
    }
    ++at_;
    out += '"';
    return normalize_token(out, begin, "bad string");
  }

  bool normalize_token(std::string& token, size_t begin, std::string_view complaint) {
    absl::StatusOr<std::string> normal = normalize(token);
    if (!normal.ok()) {
      at_ = begin;
      return fail(complaint);
    }
    token = *std::move(normal);
    return true;
  }

  bool nested_condition(Condition& out) {
    if (++depth_ > kMaxConditionDepth) return fail("conditions are nested too deeply");
    out.type = Condition::kOr;
    do {
      Condition& all = out.parts.emplace_back();
      all.type = Condition::kAnd;
      do {
        if (!count_part() || !comparison(all.parts.emplace_back())) return false;
      } while (take_token("&&"));
    } while (take("||"));
    --depth_;
    return true;
  }

  bool comparison(Condition& out) {
    if (take_token("(")) return nested_condition(out) && (take(")") || fail("expected ')'"));
    if (!operand(out.left)) return false;
    constexpr std::pair<std::string_view, Condition::Type> kSigns[] = {
        {"==", Condition::kEqual},   {"!=", Condition::kUnequal}, {"<=", Condition::kAtMost},
        {">=", Condition::kAtLeast}, {"<", Condition::kLess},     {">", Condition::kGreater}};
    for (const auto& [sign, type] : kSigns) {
      if (!take_token(sign)) continue;
      out.type = type;
      return operand(out.right);
    }
    if (!take("=~")) return true;
    out.type = Condition::kMatches;
    if (!operand(out.right)) return false;
    has_doubtful_pattern_ |= out.right.literal.empty() || !is_portable_pattern(out.right.literal);
    return true;
  }

  bool operand(Operand& out) {
    out.from_root = take_token("$");
    if (out.from_root || take("@")) {
      const bool lacks_dot = !starts_step() && (fits_bare_name(peek()) || peek() == '*');
      return (!lacks_dot || step(out.steps.emplace_back())) && steps(out.steps);
    }
    if (peek() == '"' || peek() == '\'') return string(out.literal);
    const size_t begin = at_;
    while (fits_bare_name(peek()) || peek() == '.') ++at_;
    out.literal = between(text_, begin, at_);
    return normalize_token(out.literal, begin, "expected '@', '$' or a value");
  }

  const std::string_view text_;
  size_t at_ = 0, parts_ = 0, depth_ = 0;
  bool has_doubtful_pattern_ = false;
  absl::Status error_;
  base::LongLoop loop_;
};

}  // namespace

bool Path::is_plain() const {
  return std::ranges::all_of(steps, [](const Step& step) {
    const Selector::Type type = step.selectors[0].type;
    return !step.descends && step.selectors.size() == 1 &&
           (type == Selector::kName || type == Selector::kIndex);
  });
}

absl::StatusOr<Path> parse_path(std::string_view text) {
  if (text == "$" || text == ".") return Path{.legacy = text == ".", .steps = {}};
  if (text.size() > kMaxTextBytes) return absl::OutOfRangeError("the path is longer than 64 MiB");
  return PathParser(text).parse();
}

bool is_plain_path(std::string_view text) {
  const absl::StatusOr<Path> path = parse_path(text);
  return path.ok() && path->is_plain();
}

}  // namespace kvorum::json
