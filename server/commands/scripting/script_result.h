// What a script returns, as a reply.
#pragma once

#include "lua/interpreter.h"
#include "server/commands/scripting/script_run.h"

namespace kvorum::server {

// Writes the value on top of the stack. Runs no Lua code. The reply is incomplete if the command is
// refused meanwhile: a few tables that contain each other can stand for a reply of any size.
void write_script_result(lua_State* state, ScriptRun& run);

}  // namespace kvorum::server
