// A Lua 5.1 pattern, parsed once so that matching tests a byte with one lookup. Any thread.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <forward_list>
#include <string_view>
#include <vector>

namespace kvorum::lua {

using ByteSet = std::bitset<256>;

inline constexpr size_t kMaxCaptures = 32;

struct PatternItem {
  enum class Kind : uint8_t {
    // Bytes of `set`: one, and then with the quantifiers ?, *, + and -.
    kOne,
    kOptional,
    kZeroOrMore,
    kOneOrMore,
    kZeroOrMoreLazy,
    kOpenCapture,
    kCloseCapture,
    kBackReference,
    kBalanced,
    kFrontier,  // of `set`
    // These three end the items.
    kEnd,
    kEndOfSubject,
    kMalformed,  // as in Lua, it is an error only if the matcher gets there
  };

  Kind kind = Kind::kEnd;
  uint8_t capture = 0;
  char opening = 0, closing = 0;  // of kBalanced
  const ByteSet* set = nullptr;
  // A match of this and the later items begins with one of these bytes. Null: that is not known.
  const ByteSet* first_bytes = nullptr;
};

class PatternItems {
 public:
  enum class Capture : uint8_t { kUnfinished, kText, kPosition };

  // No pattern takes more memory than this for each of its bytes.
  static constexpr size_t kMaxMemoryPerPatternByte = sizeof(PatternItem) + sizeof(ByteSet) / 2;

  // A '^' at the start is an ordinary character.
  explicit PatternItems(std::string_view pattern);
  PatternItems(const PatternItems&) = delete;
  PatternItems& operator=(const PatternItems&) = delete;

  [[nodiscard]] const PatternItem& first() const { return items_.front(); }
  [[nodiscard]] const std::vector<Capture>& captures() const { return captures_; }
  // Of kMalformed.
  [[nodiscard]] const char* error() const { return error_; }

 private:
  // These take their part off `rest`.
  PatternItem take_item(std::string_view& rest);
  PatternItem take_capture(std::string_view& rest);
  PatternItem take_escaped(std::string_view& rest);
  // Null if it is malformed.
  const ByteSet* take_set(std::string_view& rest);
  PatternItem malformed(const char* error);

  std::vector<PatternItem> items_;
  std::forward_list<ByteSet> bracketed_sets_;
  std::vector<Capture> captures_;
  const char* error_ = nullptr;
};

}  // namespace kvorum::lua
