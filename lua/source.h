// Compiles source that was written for Lua 5.1. Where LuaJIT would read it differently, it is
// rewritten first; line numbers stay the same.
#pragma once

#include <lua.hpp>
#include <string_view>

namespace kvorum::lua {

// Like luaL_loadbuffer(), but never loads bytecode, and can be stopped.
[[nodiscard]] int load_source(lua_State* state, std::string_view source, const char* chunk_name);

// Pushes a table of the functions that rewritten source calls. It expects them as fields of every
// string: unlike a global, those cannot be shadowed, and are there while a library loads.
void push_source_helpers(lua_State* state);

}  // namespace kvorum::lua
