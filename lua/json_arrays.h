// cjson.decode_array_with_array_mt: tables that are known to be JSON arrays, even when they are
// empty. Their metatable has a true field `__is_cjson_array`.
#pragma once

#include <lua.hpp>
#include <string_view>

namespace kvorum::lua {

// Checks the table on top of the stack. Runs no Lua code.
[[nodiscard]] bool is_marked_as_array(lua_State* state);

// Pushes `text` with a dummy element appended to each array, because lua-cjson decodes [] and {}
// alike. Pushes nothing and returns false if no array is empty. REQUIRES: valid JSON.
[[nodiscard]] bool push_with_padded_arrays(lua_State* state, std::string_view text);

// Marks all arrays in the decoded value on top of the stack. `padded`: removes their last elements.
void mark_arrays(lua_State* state, bool padded);

}  // namespace kvorum::lua
