// The libraries of the sandbox. Each function fills or adapts the table on top of the stack.
#pragma once

#include <lua.hpp>

namespace kvorum::lua {

// These find LuaJIT's functions in the table, and replace those that could write to a read-only
// table, could not be stopped, or differ from Redis's.
void adapt_base(lua_State* state);
void adapt_coroutine(lua_State* state);
void adapt_table(lua_State* state);
void adapt_string(lua_State* state);
void adapt_math(lua_State* state);
void adapt_bit(lua_State* state);

void fill_cjson(lua_State* state);
void fill_cmsgpack(lua_State* state);
void fill_struct(lua_State* state);

// For adapt_string().
int string_format(lua_State* state);

}  // namespace kvorum::lua
