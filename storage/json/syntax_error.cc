#include "storage/json/syntax_error.h"

#include <charconv>

#include "base/text.h"
#include "storage/json/limits.h"
#include "storage/json/number.h"
#include "storage/json/scanner.h"

namespace kvorum::json {
namespace {

// Each method passes over what it names, or returns false with error_ set.
class SyntaxChecker {
 public:
  explicit SyntaxChecker(std::string_view text) : text_(text) {}

  absl::Status check() {
    if (value(0) && at_ < text_.size()) fail("trailing characters");
    return error_;
  }

 private:
  bool fail(std::string_view what) {
    error_ = error_at(text_, at_, at_ < text_.size() ? what : "unexpected end of the text");
    return false;
  }
  bool take(std::string_view word) {
    if (!text_.substr(at_).starts_with(word)) return false;
    at_ += word.size();
    return true;
  }
  bool take_one_of(std::string_view bytes) {
    loop_.step();
    if (bytes.find(byte_at(text_, at_)) == bytes.npos) return false;
    ++at_;
    return true;
  }
  bool take_range(int low, int high) {
    loop_.step();
    const auto code = static_cast<uint8_t>(byte_at(text_, at_));
    if (code < low || code > high) return false;
    ++at_;
    return true;
  }
  bool blanks() {
    while (take_one_of(" \t\r\n")) {
    }
    return true;
  }

  bool value(size_t depth) {
    blanks();
    const char c = byte_at(text_, at_);
    if (opens(c)) return container(depth + 1) && blanks();
    if (c == '"') return string() && blanks();
    if (c == '-' || (c >= '0' && c <= '9')) return number() && blanks();
    return take("true") || take("false") || take("null") ? blanks() : fail("expected value");
  }

  bool container(size_t depth) {
    if (depth > kMaxDepth) return fail("nested deeper than 128 levels");
    const bool object = text_[at_++] == '{';
    const std::string_view close = object ? "}" : "]";
    if (blanks() && take(close)) return true;
    do {
      if (object && !(blanks() && string() && blanks())) return false;
      if (object && !take(":")) return fail("expected ':'");
      if (!value(depth)) return false;
    } while (take(","));
    return take(close) || fail(base::concat("expected ',' or '", close, "'"));
  }

  bool digits() {
    const size_t begin = at_;
    while (take_range('0', '9')) {
    }
    return at_ > begin || fail("invalid number");
  }

  bool number() {
    const size_t begin = at_;
    take("-");
    if (!take("0") && !digits()) return false;
    if (take(".") && !digits()) return false;
    if (take_one_of("eE")) {
      take_one_of("+-");
      if (!digits()) return false;
    }
    if (parse_number(between(text_, begin, at_))) return true;
    at_ = begin;
    return fail("number out of range");
  }

  bool string() {
    if (!take("\"")) return fail("expected a name in double quotes");
    while (!take("\"")) {
      if (!(take("\\") ? escape() : character())) return false;
    }
    return true;
  }

  bool take_code_unit(uint16_t& unit) {
    const std::string_view hex = between(text_, at_, at_ + 4);
    const char* end = std::from_chars(hex.data(), hex.data() + hex.size(), unit, 16).ptr;
    if (end - hex.data() != 4) return false;
    at_ += 4;
    return true;
  }

  bool escape() {
    if (take_one_of("\"\\/bfnrt")) return true;
    uint16_t unit = 0;
    if (!take("u") || !take_code_unit(unit)) return fail("invalid escape");
    if (unit < 0xd800 || unit > 0xdfff) return true;
    return (unit < 0xdc00 && take("\\u") && take_code_unit(unit) && (unit & 0xfc00) == 0xdc00) ||
           fail("unpaired surrogate");
  }

  // The ranges are those of RFC 3629, section 4.
  bool character() {
    const auto first = static_cast<uint8_t>(byte_at(text_, at_));
    if (first < 0x20) return fail("control character in a string");
    if (take_range(0x20, 0x7f)) return true;
    const int low = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
    const int high = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
    return (take_range(0xc2, 0xf4) && take_range(low, high) &&
            (first < 0xe0 || take_range(0x80, 0xbf)) && (first < 0xf0 || take_range(0x80, 0xbf))) ||
           fail("invalid UTF-8");
  }

  const std::string_view text_;
  size_t at_ = 0;
  absl::Status error_;
  base::LongLoop loop_;
};

}  // namespace

absl::Status error_at(std::string_view text, size_t offset, std::string_view what) {
  size_t line = 1, column = 1;
  base::in_stretches(text.substr(0, offset), [&](std::string_view piece) {
    for (const char c : piece) {
      if (c == '\n') ++line;
      column = c == '\n' ? 1 : column + 1;
    }
  });
  return absl::InvalidArgumentError(base::concat(what, " at line ", line, " column ", column));
}

absl::Status find_syntax_error(std::string_view text) { return SyntaxChecker(text).check(); }

}  // namespace kvorum::json
