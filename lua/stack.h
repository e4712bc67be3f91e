// Small additions to Lua's C API.
#pragma once

#include <cstdlib>
#include <initializer_list>
#include <lua.hpp>
#include <string_view>

namespace kvorum::lua {

// luaL_error(), known to the compiler not to return.
template <class... Arguments>
[[noreturn]] void fail(lua_State* state, const char* format, Arguments... arguments) {
  luaL_error(state, format, arguments...);
  std::abort();
}

// A string, or a number, which becomes a string in its place. Anything else is a bad argument.
[[nodiscard]] inline std::string_view check_string(lua_State* state, int index) {
  size_t size = 0;
  const char* const bytes = luaL_checklstring(state, index, &size);
  return {bytes, size};
}

inline void push_string(lua_State* state, std::string_view bytes) {
  lua_pushlstring(state, bytes.data(), bytes.size());
}

// Adds functions to the table on top of the stack.
inline void set_functions(lua_State* state, std::initializer_list<luaL_Reg> functions) {
  for (const auto& [name, function] : functions) {
    lua_pushcfunction(state, function);
    lua_setfield(state, -2, name);
  }
}

// The same, but each gets the function that it replaces as its upvalue.
inline void wrap_functions(lua_State* state, std::initializer_list<luaL_Reg> functions) {
  for (const auto& [name, function] : functions) {
    lua_getfield(state, -1, name);
    lua_pushcclosure(state, function, 1);
    lua_setfield(state, -2, name);
  }
}

// Passes the arguments on to the replaced function. If that is plain C it runs in this frame, so
// that its errors name the function and the script's line.
inline int call_wrapped(lua_State* state) {
  if (const lua_CFunction plain = lua_tocfunction(state, lua_upvalueindex(1))) return plain(state);
  lua_pushvalue(state, lua_upvalueindex(1));
  lua_insert(state, 1);
  lua_call(state, lua_gettop(state) - 1, LUA_MULTRET);
  return lua_gettop(state);
}

}  // namespace kvorum::lua
