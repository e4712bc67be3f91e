// Small helpers for Lua's stack, and replies as the Lua values that Redis makes of them.
#pragma once

#include <string_view>
#include <utility>

#include "lua/interpreter.h"
#include "lua/stack.h"

namespace kvorum::server {

// Keeps a value alive. Must be destroyed before its interpreter.
class LuaReference {
 public:
  // Pops the value. `state` is the interpreter's own, not a coroutine's.
  explicit LuaReference(lua_State* state)
      : state_(state), id_(luaL_ref(state, LUA_REGISTRYINDEX)) {}
  LuaReference(LuaReference&& other) noexcept
      : state_(other.state_), id_(std::exchange(other.id_, LUA_NOREF)) {}
  ~LuaReference() { luaL_unref(state_, LUA_REGISTRYINDEX, id_); }

  void push() const { lua_rawgeti(state_, LUA_REGISTRYINDEX, id_); }

 private:
  lua_State* state_;
  int id_;
};

// Of a string or a number; empty for other types.
inline std::string_view text_at(lua_State* state, int index) {
  size_t size = 0;
  const char* bytes = lua_tolstring(state, index, &size);
  return bytes == nullptr ? "" : std::string_view(bytes, size);
}

// If the table on top has such a field of this type, pushes it. Ignores metatables.
[[nodiscard]] bool push_field_of_type(lua_State* state, std::string_view name, int type);
// Replaces the value on top by the table {name = value}.
void wrap_in_table(lua_State* state, const char* name);

// Pushes {err = text}. The text begins with its code.
void push_error_table(lua_State* state, std::string_view text);
// Raises that table. Does not return.
int raise_error_table(lua_State* state, std::string_view text);
// A field of such a table: true if INFO errorstats has counted the error.
inline constexpr char kErrorCounted[] = "ignore_error_stats_update";

// Pushes the first reply and removes it from `bytes`. REQUIRES: ReplyWriter has written it.
void push_reply(lua_State* state, std::string_view& bytes);

}  // namespace kvorum::server
