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
    // These four end a chunk of items.
    kNextChunk,
    kEnd,
    kEndOfSubject,
    kMalformed,  // as in Lua, it is an error only if the matcher gets there
  };

  Kind kind = Kind::kEnd;
  uint8_t capture = 0;
  uint8_t next_chunk = 0;
  char opening = 0, closing = 0;  // of kBalanced
  const ByteSet* set = nullptr;
  // A match of this and the later items begins with one of these bytes. Null: that is not known.
  const ByteSet* first_bytes = nullptr;
};

class PatternItems {
 public:
  enum class Capture : uint8_t { kUnfinished, kText, kPosition };

  // With its set.
  static constexpr size_t kMostBytesPerItem = sizeof(PatternItem) + 2 * sizeof(ByteSet);

  // Parses nothing yet. A '^' at the start is an ordinary character. `pattern` must stay valid
  // until all of it is parsed.
  explicit PatternItems(std::string_view pattern) : unparsed_(pattern) {}
  PatternItems(const PatternItems&) = delete;
  PatternItems& operator=(const PatternItems&) = delete;

  // Adds a chunk of at most so many items. REQUIRES: the last chunk ends with kNextChunk.
  void parse_chunk(size_t most_items);
  [[nodiscard]] size_t unparsed_bytes() const { return unparsed_.size(); }
  [[nodiscard]] size_t chunk_count() const { return chunks_.size(); }
  [[nodiscard]] const PatternItem* chunk(size_t number) const { return chunks_[number].data(); }
  // Of the items so far.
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

  std::string_view unparsed_;
  std::vector<std::vector<PatternItem>> chunks_;
  std::forward_list<ByteSet> bracketed_sets_;
  std::vector<Capture> captures_;
  const char* error_ = nullptr;
};

}  // namespace kvorum::lua
