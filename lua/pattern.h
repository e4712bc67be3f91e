// Lua 5.1's patterns. Backtracking can take years on a short subject and LuaJIT's matcher cannot be
// interrupted, so this one counts its steps as the script's work.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <string_view>

#include "lua/pattern_items.h"
#include "lua/supervisor.h"

namespace kvorum::lua {

class Matcher {
 public:
  // A '^' at the start of `pattern` is an ordinary character: anchoring is up to the caller.
  Matcher(lua_State* state, std::string_view subject, std::string_view pattern);

  // Looks for the first match that begins at `from` or, unless `anchored`, later. Raises an error
  // on reaching a malformed part of the pattern.
  [[nodiscard]] bool search(size_t from, bool anchored);

  // About the match that was found:
  [[nodiscard]] size_t begin() const { return begin_; }
  [[nodiscard]] size_t end() const { return end_; }
  [[nodiscard]] std::string_view text() const { return subject_.substr(begin_, end_ - begin_); }
  [[nodiscard]] bool has_captures() const { return !items_->captures().empty(); }
  // Without captures in the pattern, the whole match is the first and only one.
  void push_capture(int index) const;
  int push_captures() const;

 private:
  struct Span {
    size_t begin;
    size_t end;
  };
  static constexpr size_t kNoMatch = std::string_view::npos;

  // The first item of a chunk, which it parses if that is the next one.
  const PatternItem* reach_chunk(size_t number);
  // `at` is a position in the subject. These two match `item` and all that follow it.
  bool match(size_t at, const PatternItem* item, int depth);
  bool match_repeated(size_t at, const PatternItem* item, int depth);
  // These return the position after the item, or kNoMatch.
  size_t skip_balanced(size_t at, const PatternItem& item);
  size_t skip_frontier(size_t at, const ByteSet& set) const;
  size_t skip_back_reference(size_t at, size_t capture);

  bool has_byte_of(const ByteSet& set, size_t at) const {
    return at < subject_.size() && set[static_cast<unsigned char>(subject_[at])];
  }
  bool may_begin(const PatternItem& item, size_t at) const {
    return item.first_bytes == nullptr || has_byte_of(*item.first_bytes, at);
  }
  // The first position from `at` on with a byte that is in the set, or is not; else the end.
  size_t find_byte(const ByteSet& set, bool is_in_set, size_t at);
  std::string_view text_of(size_t capture) const;
  void step(size_t steps = 1) { supervisor_.count_work(state_, steps); }

  lua_State* const state_;
  Supervisor& supervisor_;
  const std::string_view subject_;
  Reservation memory_;  // for the items of a long pattern
  std::shared_ptr<PatternItems> items_;
  size_t begin_ = 0;
  size_t end_ = 0;
  std::array<Span, kMaxCaptures> captures_;
};

}  // namespace kvorum::lua
