// Lua 5.1's patterns. Backtracking can take years on a short subject and LuaJIT's matcher cannot be
// interrupted, so this one counts its steps as the script's work.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

#include "lua/supervisor.h"

namespace kvorum::lua {

class Matcher {
 public:
  // A '^' at the start of `pattern` is an ordinary character: anchoring is up to the caller.
  Matcher(lua_State* state, std::string_view subject, std::string_view pattern)
      : state_(state), supervisor_(Supervisor::of(state)), subject_(subject), pattern_(pattern) {}

  // Looks for the first match that begins at `from` or, unless `anchored`, later. Raises an error
  // on reaching a malformed part of the pattern.
  [[nodiscard]] bool search(size_t from, bool anchored);

  // About the match that was found:
  [[nodiscard]] size_t begin() const { return begin_; }
  [[nodiscard]] size_t end() const { return end_; }
  [[nodiscard]] std::string_view text() const { return subject_.substr(begin_, end_ - begin_); }
  [[nodiscard]] bool has_captures() const { return count_ > 0; }
  // Without captures in the pattern, the whole match is the first and only one.
  void push_capture(int index) const;
  int push_captures() const;

 private:
  struct Capture {
    enum Kind { kOpen, kText, kPosition } kind;
    size_t begin;
    size_t end;
  };
  static constexpr size_t kNoMatch = std::string_view::npos;
  static constexpr int kMaxCaptures = 32;

  // `at` is a position in the subject, `rest` what is left of the pattern, and an `item` matches
  // one character: "a", ".", "%d" or "[a-z]".
  bool match(size_t at, std::string_view rest, int depth);
  bool match_repeated(size_t at, std::string_view item, std::string_view rest, int depth);
  bool open_capture(size_t at, std::string_view rest, int depth);
  bool close_capture(size_t at, std::string_view rest, int depth);
  // These take their part off `rest`, and return the position after it or kNoMatch.
  size_t skip_balanced(size_t at, std::string_view& rest);
  size_t skip_frontier(size_t at, std::string_view& rest);
  size_t skip_back_reference(size_t at, std::string_view& rest);

  std::string_view take_item(std::string_view& rest);
  bool item_matches(std::string_view item, size_t at);
  // How many bytes from `at` on match `item`.
  size_t count_matching(std::string_view item, size_t at, size_t most);
  void step(size_t steps = 1) { supervisor_.count_work(state_, steps); }

  lua_State* const state_;
  Supervisor& supervisor_;
  const std::string_view subject_;
  const std::string_view pattern_;
  size_t begin_ = 0;
  size_t end_ = 0;
  int count_ = 0;
  std::array<Capture, kMaxCaptures> captures_;  // the first count_
};

}  // namespace kvorum::lua
