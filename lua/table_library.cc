// The functions of `table` that write or loop. They count each step, since a table with 31 elements
// can have the length 2^30.
#include <algorithm>
#include <bit>
#include <climits>
#include <cmath>
#include <string_view>
#include <utility>
#include <vector>

#include "lua/buffer.h"
#include "lua/libraries.h"
#include "lua/read_only.h"
#include "lua/supervisor.h"

namespace kvorum::lua {
namespace {

int length_of_writable(lua_State* state) {
  check_writable(state, 1);
  const size_t length = lua_objlen(state, 1);
  luaL_argcheck(state, length < INT_MAX / 2, 1, "array too big");
  return static_cast<int>(length);
}

void move_element(lua_State* state, Supervisor& supervisor, int from, int to) {
  supervisor.count_work(state);
  lua_rawgeti(state, 1, from);
  lua_rawseti(state, 1, to);
}

int table_insert(lua_State* state) {
  const int end = length_of_writable(state) + 1;
  const int arguments = lua_gettop(state);
  if (arguments != 2 && arguments != 3) fail(state, "wrong number of arguments to 'insert'");
  const int position = arguments == 2 ? end : luaL_checkint(state, 2);
  Supervisor& supervisor = Supervisor::of(state);
  for (int i = end; i > position; --i) move_element(state, supervisor, i - 1, i);
  lua_rawseti(state, 1, position);
  return 0;
}

int table_remove(lua_State* state) {
  const int last = length_of_writable(state);
  const int position = luaL_optint(state, 2, last);
  if (position < 1 || position > last) return 0;
  lua_rawgeti(state, 1, position);
  Supervisor& supervisor = Supervisor::of(state);
  for (int i = position; i < last; ++i) move_element(state, supervisor, i + 1, i);
  lua_pushnil(state);
  lua_rawseti(state, 1, last);
  return 1;
}

// The upvalue is the script's comparison function, or nil.
int compare_and_count(lua_State* state) {
  Supervisor::of(state).count_work(state);
  if (lua_isnil(state, lua_upvalueindex(1))) {
    lua_pushboolean(state, lua_lessthan(state, 1, 2));
  } else {
    lua_pushvalue(state, lua_upvalueindex(1));
    lua_insert(state, 1);
    lua_call(state, 2, 1);
  }
  return 1;
}

// The next two sort without a call into Lua for each comparison, or return false and leave the
// table unchanged. This many elements take under a MiB, and a few ms in which no limit is checked.
constexpr int kMostSortedDirectly = 1 << 15;

// Not for NaN or -0, whose place would depend on the algorithm.
bool sort_numbers(lua_State* state, int length) {
  std::vector<double> numbers;
  for (int i = 1; i <= length; ++i) {
    lua_rawgeti(state, 1, i);
    const double number = lua_type(state, -1) == LUA_TNUMBER ? lua_tonumber(state, -1) : NAN;
    lua_pop(state, 1);
    if (std::isnan(number) || (number == 0 && std::signbit(number))) break;
    numbers.push_back(number);
  }
  Supervisor::of(state).count_work(state, numbers.size() * std::bit_width(numbers.size()));
  if (std::ssize(numbers) != length) return false;
  std::sort(numbers.begin(), numbers.end());
  for (int i = 1; i <= length; ++i) {
    lua_pushnumber(state, numbers[i - 1]);
    lua_rawseti(state, 1, i);
  }
  return true;
}

bool sort_short_strings(lua_State* state, int length) {
  constexpr size_t kLongest = 256;
  std::vector<std::pair<std::string_view, int>> strings;
  for (int i = 1; i <= length; ++i) {
    lua_rawgeti(state, 1, i);
    const bool fits = lua_type(state, -1) == LUA_TSTRING && lua_objlen(state, -1) <= kLongest;
    if (fits) strings.emplace_back(check_string(state, -1), i);  // the table keeps it alive
    lua_pop(state, 1);
    if (!fits) break;
  }
  Supervisor::of(state).count_work(state, strings.size() * std::bit_width(strings.size()));
  if (std::ssize(strings) != length) return false;
  std::sort(strings.begin(), strings.end(),
            [](const auto& a, const auto& b) { return a.first < b.first; });
  lua_createtable(state, length, 0);
  for (int i = 1; i <= length; ++i) {
    lua_rawgeti(state, 1, strings[i - 1].second);
    lua_rawseti(state, -2, i);
  }
  for (int i = 1; i <= length; ++i) {
    lua_rawgeti(state, -1, i);
    lua_rawseti(state, 1, i);
  }
  return true;
}

int table_sort(lua_State* state) {
  const int length = length_of_writable(state);
  lua_settop(state, 2);
  if (lua_isnil(state, 2) && length <= kMostSortedDirectly &&
      (sort_numbers(state, length) || sort_short_strings(state, length))) {
    return 0;
  }
  if (!lua_isnil(state, 2)) luaL_checktype(state, 2, LUA_TFUNCTION);
  // The hook interrupts only a comparison function that is written in Lua.
  if (lua_isnil(state, 2) || lua_iscfunction(state, 2))
    lua_pushcclosure(state, compare_and_count, 1);
  const Nesting nesting(state);
  return call_wrapped(state);
}

int table_setn(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  fail(state, "'setn' is obsolete");
}

// LuaJIT's own concat() cannot be stopped while it formats millions of numbers.
int table_concat(lua_State* state) {
  const std::string_view separator = lua_isnoneornil(state, 2) ? "" : check_string(state, 2);
  luaL_checktype(state, 1, LUA_TTABLE);
  const int first = luaL_optint(state, 3, 1);
  const int last = luaL_optint(state, 4, static_cast<int>(lua_objlen(state, 1)));
  Buffer out(state);
  for (int i = first; i <= last; ++i) {
    lua_rawgeti(state, 1, i);
    if (!lua_isstring(state, -1)) {
      fail(state, "invalid value (%s) at index %d in table for 'concat'", luaL_typename(state, -1),
           i);
    }
    out.add(check_string(state, -1));
    lua_pop(state, 1);
    if (i == last) break;
    out.add(separator);
  }
  out.push();
  return 1;
}

}  // namespace

void adapt_table(lua_State* state) {
  set_functions(state, {{"concat", table_concat},
                        {"insert", table_insert},
                        {"remove", table_remove},
                        {"setn", table_setn}});
  wrap_functions(state, {{"sort", table_sort}});
}

}  // namespace kvorum::lua
