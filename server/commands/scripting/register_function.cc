#include "server/commands/scripting/register_function.h"

#include <utility>

#include "base/text.h"

namespace kvorum::server {

namespace {

// The arguments of one call. The callback lies at index 2 of the stack.
struct Registration {
  std::optional<std::string> name, description;
  ScriptFlags flags{.declared = true};
};

void require_for_registration(lua_State* state, bool condition, std::string_view before,
                              std::string_view after = {}) {
  if (condition) return;
  raise_error_table(state, base::concat("ERR ", before, "redis.register_function", after));
}

void read_function_flags(lua_State* state, ScriptFlags& flags) {
  require_for_registration(state, lua_istable(state, -1), "flags argument to ",
                           " must be a table representing function flags");
  for (int i = 1;; ++i) {
    lua::Interpreter::count_work(state, 20);
    lua_rawgeti(state, -1, i);
    const bool ends = lua_isnil(state, -1);
    if (!ends && !flags.add(base::lower(text_at(state, -1))))
      raise_error_table(state, "ERR unknown flag given");
    lua_pop(state, 1);
    if (ends) return;
  }
}

Registration read_named_registration(lua_State* state) {
  require_for_registration(
      state, lua_istable(state, 1), "calling ",
      " with a single argument is only applicable to Lua table (representing named arguments).");
  Registration found;
  lua_settop(state, 2);
  for (lua_pushnil(state); lua_next(state, 1) != 0; lua_pop(state, 1)) {
    require_for_registration(state, lua_isstring(state, -2), "named argument key given to ",
                             " is not a string");
    const std::string key = base::lower(text_at(state, -2));
    const std::string given = base::concat(key, " argument given to ");
    if (key == "function_name" || key == "description") {
      require_for_registration(state, lua_isstring(state, -1), given, " must be a string");
      lua::Interpreter::count_work(state, text_at(state, -1).size());
      (key == "description" ? found.description : found.name) = text_at(state, -1);
    } else if (key == "callback") {
      require_for_registration(state, lua_isfunction(state, -1), given, " must be a function");
      lua_copy(state, -1, 2);
    } else {
      require_for_registration(state, key == "flags", "unknown argument given to ");
      read_function_flags(state, found.flags);
    }
  }
  require_for_registration(state, found.name.has_value(), "", " must get a function name argument");
  require_for_registration(state, lua_isfunction(state, 2), "", " must get a callback argument");
  return found;
}

Registration read_registration(lua_State* state) {
  if (lua_gettop(state) == 1) return read_named_registration(state);
  require_for_registration(state, lua_gettop(state) == 2, "wrong number of arguments to ");
  require_for_registration(state, lua_isstring(state, 1), "first argument to ",
                           " must be a string");
  require_for_registration(state, lua_isfunction(state, 2), "second argument to ",
                           " must be a function");
  Registration found;
  found.name = text_at(state, 1);
  return found;
}

// A library that is being loaded has no coroutines, so `state` is the interpreter's own.
int redis_register_function(lua_State* state) {
  auto* functions = *static_cast<RegisteredFunctions**>(lua_touserdata(state, lua_upvalueindex(1)));
  require_for_registration(state, functions != nullptr, "",
                           " can only be called on FUNCTION LOAD command");
  Registration found = read_registration(state);
  // This also bounds the memory outside of Lua.
  lua::Interpreter::count_work(state, 500 + found.name->size());
  if (!is_function_name(*found.name)) return raise_error_table(state, kBadFunctionName);
  std::string key = base::lower(*found.name);
  if (functions->contains(key))
    return raise_error_table(state, "ERR Function already exists in the library");
  functions->emplace(std::move(key),
                     RegisteredFunction{*std::move(found.name), std::move(found.description),
                                        found.flags, LuaReference(state)});
  return 0;
}

}  // namespace

void push_register_function(lua_State* state, RegisteredFunctions** target) {
  lua_pushlightuserdata(state, target);
  lua_pushcclosure(state, redis_register_function, 1);
}

}  // namespace kvorum::server
