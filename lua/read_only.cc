#include "lua/read_only.h"

#include "lua/stack.h"

namespace kvorum::lua {
namespace {

// In the registry: what getmetatable() returns for all views, itself a view of nothing.
constexpr const char* kVisibleMetatable = "kvorum.metatable";

int refuse_write(lua_State* state) { fail(state, "Attempt to modify a readonly table"); }

int refuse_missing_field(lua_State* state) {
  if (!lua_isstring(state, 2)) {
    fail(state, "Second argument to luaProtectedTableError must be a string or number");
  }
  fail(state, "Script attempted to access nonexistent global variable '%s'",
       lua_tostring(state, 2));
}

// Replaces the table on top of the stack by a view and its metatable, which is not hidden yet.
void push_open_view(lua_State* state) {
  lua_newtable(state);
  lua_insert(state, -2);
  lua_createtable(state, 0, 3);
  lua_insert(state, -2);
  lua_setfield(state, -2, "__index");
  set_functions(state, {{"__newindex", refuse_write}});
  lua_pushvalue(state, -1);
  lua_setmetatable(state, -3);
}

void push_visible_metatable(lua_State* state) {
  lua_getfield(state, LUA_REGISTRYINDEX, kVisibleMetatable);
  if (!lua_isnil(state, -1)) return;
  lua_pop(state, 1);
  lua_newtable(state);
  push_open_view(state);
  lua_pushvalue(state, -2);
  lua_setfield(state, -2, "__metatable");
  lua_pop(state, 1);
  lua_pushvalue(state, -1);
  lua_setfield(state, LUA_REGISTRYINDEX, kVisibleMetatable);
}

}  // namespace

void replace_by_view(lua_State* state) {
  push_open_view(state);
  push_visible_metatable(state);
  lua_setfield(state, -2, "__metatable");
  lua_pop(state, 1);
}

void forbid_missing_fields(lua_State* state) {
  lua_newtable(state);
  set_functions(state, {{"__index", refuse_missing_field}});
  lua_setmetatable(state, -2);
}

void redirect_view(lua_State* state, int index) {
  lua_getmetatable(state, index);
  lua_insert(state, -2);
  lua_setfield(state, -2, "__index");
  lua_pop(state, 1);
}

bool push_viewed_table(lua_State* state, int index) {
  if (!luaL_getmetafield(state, index, "__newindex")) return false;
  const bool is_view = lua_tocfunction(state, -1) == refuse_write;
  lua_pop(state, 1);
  return is_view && luaL_getmetafield(state, index, "__index");
}

void check_writable(lua_State* state, int argument) {
  luaL_checktype(state, argument, LUA_TTABLE);
  if (push_viewed_table(state, argument)) refuse_write(state);
}

}  // namespace kvorum::lua
