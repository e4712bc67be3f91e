// The functions of `string` whose time is not bounded by the size of their arguments, or whose
// positions have only 32 bits in LuaJIT.
#include <algorithm>
#include <cstring>
#include <string>

#include "lua/buffer.h"
#include "lua/libraries.h"
#include "lua/pattern.h"

namespace kvorum::lua {
namespace {

bool take_anchor(std::string_view& pattern) {
  const bool anchored = pattern.starts_with('^');
  if (anchored) pattern.remove_prefix(1);
  return anchored;
}

// The third argument of find() and match(), counted from 0.
size_t start_of_search(lua_State* state, std::string_view subject) {
  const lua_Integer size = std::ssize(subject);
  const lua_Integer start = luaL_optinteger(state, 3, 1);
  return std::clamp<lua_Integer>(start < 0 ? start + size : start - 1, 0, size);
}

int return_not_found(lua_State* state) {
  lua_pushnil(state);
  return 1;
}

int string_find(lua_State* state) {
  const std::string_view subject = check_string(state, 1);
  std::string_view pattern = check_string(state, 2);
  const size_t from = start_of_search(state, subject);
  if (lua_toboolean(state, 4) || std::strpbrk(pattern.data(), "^$*+?.([%-") == nullptr) {
    // Linear, unlike string_view::find().
    const void* const found =
        memmem(subject.data() + from, subject.size() - from, pattern.data(), pattern.size());
    if (found == nullptr) return return_not_found(state);
    const lua_Integer begin = static_cast<const char*>(found) - subject.data();
    lua_pushinteger(state, begin + 1);
    lua_pushinteger(state, begin + std::ssize(pattern));
    return 2;
  }
  const bool anchored = take_anchor(pattern);
  Matcher matcher(state, subject, pattern);
  if (!matcher.search(from, anchored)) return return_not_found(state);
  lua_pushinteger(state, matcher.begin() + 1);
  lua_pushinteger(state, matcher.end());
  return 2 + (matcher.has_captures() ? matcher.push_captures() : 0);
}

int string_match(lua_State* state) {
  const std::string_view subject = check_string(state, 1);
  std::string_view pattern = check_string(state, 2);
  const bool anchored = take_anchor(pattern);
  Matcher matcher(state, subject, pattern);
  if (!matcher.search(start_of_search(state, subject), anchored)) return return_not_found(state);
  return matcher.push_captures();
}

size_t start_of_next_search(const Matcher& matcher) {
  return std::max(matcher.end(), matcher.begin() + 1);
}

// Upvalues: subject, pattern, position.
int next_match(lua_State* state) {
  Matcher matcher(state, check_string(state, lua_upvalueindex(1)),
                  check_string(state, lua_upvalueindex(2)));
  if (!matcher.search(lua_tointeger(state, lua_upvalueindex(3)), false)) return 0;
  lua_pushinteger(state, start_of_next_search(matcher));
  lua_replace(state, lua_upvalueindex(3));
  return matcher.push_captures();
}

int string_gmatch(lua_State* state) {
  luaL_checkstring(state, 1);
  luaL_checkstring(state, 2);
  lua_settop(state, 2);
  lua_pushinteger(state, 0);
  lua_pushcclosure(state, next_match, 3);
  return 1;
}

void expand_template(lua_State* state, const Matcher& matcher, std::string_view text, Buffer& out) {
  for (size_t percent = text.find('%'); percent != text.npos; percent = text.find('%')) {
    out.add(text.substr(0, percent));
    const char escaped = percent + 1 < text.size() ? text[percent + 1] : '\0';
    text.remove_prefix(std::min(percent + 2, text.size()));
    if (escaped == '0') {
      out.add(matcher.text());
    } else if (escaped >= '1' && escaped <= '9') {
      matcher.push_capture(escaped - '1');
      out.add(check_string(state, -1));
      lua_pop(state, 1);
    } else {
      out.add(escaped);
    }
  }
  out.add(text);
}

// What gsub()'s third argument makes of a match.
void add_replacement(lua_State* state, const Matcher& matcher, Buffer& out) {
  if (lua_isstring(state, 3)) return expand_template(state, matcher, check_string(state, 3), out);
  const Nesting nesting(state);
  if (lua_istable(state, 3)) {
    matcher.push_capture(0);
    lua_gettable(state, 3);
  } else {
    lua_pushvalue(state, 3);
    lua_call(state, matcher.push_captures(), 1);
  }
  const bool replaces = lua_toboolean(state, -1);
  if (replaces && !lua_isstring(state, -1)) {
    fail(state, "invalid replacement value (a %s)", luaL_typename(state, -1));
  }
  out.add(replaces ? check_string(state, -1) : matcher.text());
  lua_pop(state, 1);
}

int string_gsub(lua_State* state) {
  const std::string_view subject = check_string(state, 1);
  std::string_view pattern = check_string(state, 2);
  const lua_Integer most = luaL_optinteger(state, 4, std::ssize(subject) + 1);
  luaL_argcheck(state, lua_isstring(state, 3) || lua_istable(state, 3) || lua_isfunction(state, 3),
                3, "string/function/table expected");
  const bool anchored = take_anchor(pattern);
  Matcher matcher(state, subject, pattern);
  Buffer out(state);
  lua_Integer count = 0;
  size_t copied = 0;
  for (size_t from = 0; count < most && matcher.search(from, anchored);) {
    out.add(subject.substr(copied, matcher.begin() - copied));
    add_replacement(state, matcher, out);
    copied = matcher.end();
    from = start_of_next_search(matcher);
    ++count;
    if (anchored) break;
  }
  out.add(subject.substr(copied));
  out.push();
  lua_pushinteger(state, count);
  return 2;
}

int string_rep(lua_State* state) {
  std::string_view piece = check_string(state, 1);
  size_t left = piece.size() * std::clamp<lua_Integer>(luaL_checkinteger(state, 2), 0, INT32_MAX);
  Reservation(state).add(left);  // what cannot fit fails before any memory is touched
  std::string several;
  if (constexpr size_t kShort = 4096; piece.size() < kShort) {
    for (several = piece; several.size() < std::min(left, kShort);) several += several;
    piece = several;
  }
  Buffer out(state);
  for (; left > 0; left -= std::min(left, piece.size())) out.add(piece.substr(0, left));
  out.push();
  return 1;
}

// Both positions are included. They count from 1, or from the end if they are negative.
std::string_view between_positions(std::string_view text, lua_Integer first, lua_Integer last) {
  const lua_Integer size = std::ssize(text);
  first = std::max<lua_Integer>(first < 0 ? first + size + 1 : first, 1);
  last = std::min(last < 0 ? last + size + 1 : last, size);
  return first > last ? "" : text.substr(first - 1, last - first + 1);
}

int string_sub(lua_State* state) {
  const std::string_view text = check_string(state, 1);
  const lua_Integer first = luaL_checkinteger(state, 2);
  push_string(state, between_positions(text, first, luaL_optinteger(state, 3, -1)));
  return 1;
}

int string_byte(lua_State* state) {
  std::string_view text = check_string(state, 1);
  const lua_Integer first = luaL_optinteger(state, 2, 1);
  text = between_positions(text, first, luaL_optinteger(state, 3, first));
  const int count = static_cast<int>(text.size());
  luaL_checkstack(state, count, "string slice too long");
  for (const unsigned char byte : text) lua_pushinteger(state, byte);
  return count;
}

// LuaJIT's own char() cannot be stopped while it converts many long strings to numbers.
int string_char(lua_State* state) {
  Buffer text(state);
  for (int i = 1, count = lua_gettop(state); i <= count; ++i) {
    count_conversion(state, i);
    const int code = luaL_checkint(state, i);
    luaL_argcheck(state, code >= 0 && code <= 255, i, "invalid value");
    text.add(static_cast<char>(code));
  }
  push_string(state, text.view());
  return 1;
}

}  // namespace

void adapt_string(lua_State* state) {
  set_functions(state, {{"byte", string_byte},
                        {"char", string_char},
                        {"find", string_find},
                        {"format", string_format},
                        {"gfind", string_gmatch},
                        {"gmatch", string_gmatch},
                        {"gsub", string_gsub},
                        {"match", string_match},
                        {"rep", string_rep},
                        {"sub", string_sub}});
}

}  // namespace kvorum::lua
