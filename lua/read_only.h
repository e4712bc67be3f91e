// Read-only tables. Scripts get a view: an empty table whose hidden metatable reads from the real
// one and refuses writes. The library functions that ignore metatables have to ask here.
#pragma once

#include <lua.hpp>

namespace kvorum::lua {

// Replaces the table on top of the stack by a view of it.
void replace_by_view(lua_State* state);
// Makes it an error to read a field that the table on top of the stack does not have.
void forbid_missing_fields(lua_State* state);
// Pops a table, which the view at `index` (not relative to the top) shows from now on.
void redirect_view(lua_State* state, int index);

// If the value at `index` is a view, pushes the real table. It must never reach a script.
[[nodiscard]] bool push_viewed_table(lua_State* state, int index);
// Raises an error unless the argument is a table and not a view.
void check_writable(lua_State* state, int argument);

}  // namespace kvorum::lua
