// `math` and `bit`.
#include <algorithm>
#include <bit>
#include <cmath>
#include <cstdint>
#include <functional>
#include <string>

#include "lua/libraries.h"
#include "lua/stack.h"
#include "lua/supervisor.h"

namespace kvorum::lua {
namespace {

// The generator is POSIX's lrand48, so a seed gives the numbers that it gives in Redis. Its state
// is an upvalue and, as there, lasts from one script to the next.
uint64_t& generator_state(lua_State* state) {
  return *static_cast<uint64_t*>(lua_touserdata(state, lua_upvalueindex(1)));
}

constexpr uint64_t seeded_state(uint32_t seed) { return uint64_t{seed} << 16 | 0x330E; }

int math_randomseed(lua_State* state) {
  generator_state(state) = seeded_state(static_cast<uint32_t>(luaL_checkinteger(state, 1)));
  return 0;
}

int math_random(lua_State* state) {
  uint64_t& bits = generator_state(state);
  bits = (bits * 0x5DEECE66D + 11) % (uint64_t{1} << 48);
  double result = static_cast<double>((bits >> 17) % INT32_MAX) / INT32_MAX;
  const int arguments = lua_gettop(state);
  if (arguments > 2) fail(state, "wrong number of arguments");
  if (arguments > 0) {
    const double low = arguments == 2 ? luaL_checkint(state, 1) : 1;
    const double high = luaL_checkint(state, arguments);
    luaL_argcheck(state, low <= high, arguments, "interval is empty");
    result = low + std::floor(result * (high - low + 1));
  }
  lua_pushnumber(state, result);
  return 1;
}

// The first argument wins unless a later one is better. In LuaJIT the last one does, so that
// math.max(0, math.ceil(-0.5)) is -0, which no command takes as an integer, and math.max(0, 0/0) is
// NaN.
template <class IsBetter>
int math_extreme(lua_State* state) {
  double best = luaL_checknumber(state, 1);
  for (int i = 2, count = lua_gettop(state); i <= count; ++i) {
    count_conversion(state, i);
    const double number = luaL_checknumber(state, i);
    if (IsBetter()(number, best)) best = number;
  }
  lua_pushnumber(state, best);
  return 1;
}

// LuaJIT's takes a second argument as the base.
int math_log(lua_State* state) {
  lua_pushnumber(state, std::log(luaL_checknumber(state, 1)));
  return 1;
}

// LuaJIT's own functions cannot be stopped while they convert many long strings to numbers.
template <class Operation>
int bit_combine(lua_State* state) {
  const auto bits_at = [state](int index) {
    // The sum has the rounded number in the lowest bits of its mantissa.
    const double sum = luaL_checknumber(state, index) + 0x1.8p52;
    return static_cast<int32_t>(std::bit_cast<uint64_t>(sum));
  };
  int32_t result = bits_at(1);
  for (int i = 2, count = lua_gettop(state); i <= count; ++i) {
    count_conversion(state, i);
    result = Operation()(result, bits_at(i));
  }
  lua_pushnumber(state, result);
  return 1;
}

// LuaJIT's writes more than eight digits.
int bit_tohex(lua_State* state) {
  const auto bits_of = [](double number) {
    return static_cast<uint32_t>(std::llrint(std::fmod(number, 0x1p32)));
  };
  const uint32_t value = bits_of(luaL_checknumber(state, 1));
  const int64_t width = static_cast<int32_t>(bits_of(luaL_optnumber(state, 2, 8)));
  const char* const digits = width < 0 ? "0123456789ABCDEF" : "0123456789abcdef";
  std::string text;
  for (int64_t i = std::min<int64_t>(std::abs(width), 8) - 1; i >= 0; --i) {
    text += digits[value >> (4 * i) & 15];
  }
  push_string(state, text);
  return 1;
}

}  // namespace

void adapt_math(lua_State* state) {
  set_functions(state, {{"log", math_log},
                        {"max", math_extreme<std::greater<>>},
                        {"min", math_extreme<std::less<>>}});
  lua_getfield(state, -1, "fmod");
  lua_setfield(state, -2, "mod");
  *static_cast<uint64_t*>(lua_newuserdata(state, sizeof(uint64_t))) = seeded_state(0x1234ABCD);
  static constexpr luaL_Reg kFunctions[] = {
      {"random", math_random}, {"randomseed", math_randomseed}, {nullptr, nullptr}};
  luaL_setfuncs(state, kFunctions, 1);
}

void adapt_bit(lua_State* state) {
  set_functions(state, {{"band", bit_combine<std::bit_and<>>},
                        {"bor", bit_combine<std::bit_or<>>},
                        {"bxor", bit_combine<std::bit_xor<>>},
                        {"tohex", bit_tohex}});
}

}  // namespace kvorum::lua
