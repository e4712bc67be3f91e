// redis.register_function, which a library calls while it is loaded.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "server/commands/scripting/lua_values.h"
#include "server/commands/scripting/shebang.h"

namespace kvorum::server {

struct RegisteredFunction {
  std::string name;
  std::optional<std::string> description;
  ScriptFlags flags;
  LuaReference callback;
};
using RegisteredFunctions = std::map<std::string, RegisteredFunction>;  // by name in lower case

// The function adds to `**target`, and fails while `*target` is null.
void push_register_function(lua_State* state, RegisteredFunctions** target);

}  // namespace kvorum::server
