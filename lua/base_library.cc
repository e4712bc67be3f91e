// The global functions, and coroutines.
#include <cctype>
#include <cstdlib>
#include <string_view>

#include "lua/buffer.h"
#include "lua/libraries.h"
#include "lua/read_only.h"
#include "lua/source.h"
#include "lua/table_walk.h"

namespace kvorum::lua {
namespace {

// Replaces a view in the first argument by the real table.
void check_readable(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  if (push_viewed_table(state, 1)) lua_replace(state, 1);
}

int base_rawget(lua_State* state) {
  check_readable(state);
  luaL_checkany(state, 2);
  lua_settop(state, 2);
  lua_rawget(state, 1);
  return 1;
}

int base_next(lua_State* state) {
  check_readable(state);
  lua_settop(state, 2);
  if (lua_next(state, 1)) return 2;
  lua_pushnil(state);
  return 1;
}

// Where the second argument is in the list of next_in_order(); 0 for nil, -1 if it is not there.
int place_of_key(lua_State* state) {
  if (lua_isnil(state, 2)) return 0;
  const auto is_at = [state](int place) {
    lua_rawgeti(state, lua_upvalueindex(2), place);
    const bool same = lua_rawequal(state, 2, -1) != 0;
    lua_pop(state, 1);
    return same;
  };
  if (const auto last = static_cast<int>(lua_tointeger(state, lua_upvalueindex(3))); is_at(last))
    return last;
  auto place = static_cast<int>(lua_objlen(state, lua_upvalueindex(2)));
  Supervisor::of(state).count_work(state, place);
  while (place > 0 && !is_at(place)) --place;
  return place > 0 ? place : -1;
}

// Upvalues: a table, the list of its keys, the place of the last key returned, and what pairs() was
// given: that table or its view. For other tables and keys it is next().
int next_in_order(lua_State* state) {
  lua_settop(state, 2);
  int visited = lua_rawequal(state, 1, lua_upvalueindex(4)) ? place_of_key(state) : -1;
  if (visited < 0) return base_next(state);
  do {  // the loop may have removed fields
    lua_settop(state, 0);
    lua_rawgeti(state, lua_upvalueindex(2), ++visited);
    if (lua_isnil(state, 1)) return 1;
    lua_pushvalue(state, 1);
    lua_rawget(state, lua_upvalueindex(1));
  } while (lua_isnil(state, 2));
  lua_pushinteger(state, visited);
  lua_replace(state, lua_upvalueindex(3));
  return 2;
}

// Of the table on top of the stack. Strings make LuaJIT's order random. But a loop over a large
// table may end at once, and must not pay for sorting it.
bool needs_order(lua_State* state) {
  constexpr int kMostOrdered = 128;
  int keys = 0;
  bool has_string = false;
  for (lua_pushnil(state); lua_next(state, -2); lua_pop(state, 1)) {
    has_string = has_string || lua_type(state, -2) == LUA_TSTRING;
    if (++keys > kMostOrdered) {
      lua_pop(state, 2);
      break;
    }
  }
  Supervisor::of(state).count_work(state, keys);
  return has_string && keys > 1 && keys <= kMostOrdered;
}

// The upvalue is LuaJIT's next(), for which loops have a faster instruction.
int base_pairs(lua_State* state) {
  luaL_checktype(state, 1, LUA_TTABLE);
  lua_settop(state, 1);
  const bool is_view = push_viewed_table(state, 1);
  if (!is_view) lua_pushvalue(state, 1);
  if (is_view || needs_order(state)) {
    OrderedFields(state).replace_by_list_of_keys();
    lua_pushinteger(state, 0);
    lua_pushvalue(state, 1);
    lua_pushcclosure(state, next_in_order, 4);
  } else {
    lua_pushvalue(state, lua_upvalueindex(1));
  }
  lua_pushvalue(state, 1);
  lua_pushnil(state);
  return 3;
}

int base_rawset(lua_State* state) {
  check_writable(state, 1);
  luaL_checkany(state, 2);
  luaL_checkany(state, 3);
  lua_settop(state, 3);
  lua_rawset(state, 1);
  return 1;
}

int base_setmetatable(lua_State* state) {
  check_writable(state, 1);
  luaL_argcheck(state, lua_isnil(state, 2) || lua_istable(state, 2), 2, "nil or table expected");
  if (luaL_getmetafield(state, 1, "__metatable"))
    fail(state, "cannot change a protected metatable");
  lua_settop(state, 2);
  lua_setmetatable(state, 1);
  return 1;
}

// LuaJIT's does not put the line before the message.
int base_assert(lua_State* state) {
  luaL_checkany(state, 1);
  if (!lua_toboolean(state, 1)) fail(state, "%s", luaL_optstring(state, 2, "assertion failed!"));
  return lua_gettop(state);
}

// With {__tostring = tostring} LuaJIT's loops for ever and calls no hook.
int base_tostring(lua_State* state) {
  luaL_checkany(state, 1);
  lua_settop(state, 1);
  if (lua_tostring(state, 1) != nullptr) return 1;
  if (lua_islightuserdata(state, 1)) {  // cjson.null, which some scripts recognize by this text
    lua_pushliteral(state, "userdata: (nil)");
    return 1;
  }
  const Nesting nesting(state);
  return luaL_callmeta(state, 1, "__tostring") ? 1 : call_wrapped(state);
}

// By the C library, as in Redis. LuaJIT's also reads "0b11".
int base_tonumber(lua_State* state) {
  const int radix = luaL_optint(state, 2, 10);
  luaL_checkany(state, 1);
  lua_settop(state, 1);
  if (radix == 10 && lua_type(state, 1) == LUA_TNUMBER) return 1;
  const char* const text = radix == 10 && !lua_isstring(state, 1) ? "" : luaL_checkstring(state, 1);
  luaL_argcheck(state, radix >= 2 && radix <= 36, 2, "base out of range");
  char* end = nullptr;
  lua_pushnumber(state, radix == 10 ? std::strtod(text, &end)
                                    : static_cast<double>(std::strtoull(text, &end, radix)));
  const bool has_digits = end != text;
  while (std::isspace(static_cast<unsigned char>(*end))) ++end;
  if (!has_digits || *end != '\0') lua_pushnil(state);
  return 1;
}

bool call_catching_errors(lua_State* state, int arguments, int results) {
  const Nesting nesting(state);
  if (lua_pcall(state, arguments, results, 0) == 0) return true;
  Supervisor::of(state).raise_if_stopped(state);
  return false;
}

int base_pcall(lua_State* state) {
  luaL_checkany(state, 1);
  const bool succeeded = call_catching_errors(state, lua_gettop(state) - 1, LUA_MULTRET);
  if (!succeeded && lua_istable(state, 1)) {
    lua_pushliteral(state, "err");
    lua_rawget(state, 1);
    lua_remove(state, lua_isstring(state, 2) ? 1 : 2);
  }
  lua_pushboolean(state, succeeded);
  lua_insert(state, 1);
  return lua_gettop(state);
}

// The handler runs after the stack is unwound, which a script without `debug` cannot tell. LuaJIT
// would run it inside the hook that raised a stop, where no hook interrupts it.
int base_xpcall(lua_State* state) {
  luaL_checkany(state, 2);
  lua_settop(state, 2);
  lua_pushvalue(state, 1);
  const bool succeeded = call_catching_errors(state, 0, LUA_MULTRET);
  if (succeeded) {
    lua_remove(state, 2);
  } else if (!call_catching_errors(state, 1, 1)) {
    lua_pushliteral(state, "error in error handling");
    lua_replace(state, 2);
  }
  lua_pushboolean(state, succeeded);
  lua_replace(state, 1);
  return lua_gettop(state);
}

int return_load_error(lua_State* state) {
  Supervisor::of(state).raise_if_stopped(state);
  lua_pushnil(state);
  lua_insert(state, -2);
  return 2;
}

int base_loadstring(lua_State* state) {
  const std::string_view source = check_string(state, 1);
  const char* const name = luaL_optstring(state, 2, source.data());
  return load_source(state, source, name) == 0 ? 1 : return_load_error(state);
}

// Reads all pieces first, so that no script runs while the parser does.
int base_load(lua_State* state) {
  luaL_checktype(state, 1, LUA_TFUNCTION);
  const char* const name = luaL_optstring(state, 2, "=(load)");
  Buffer source(state);
  while (true) {
    lua_pushvalue(state, 1);
    if (!call_catching_errors(state, 0, 1)) return return_load_error(state);
    if (lua_isnil(state, -1)) break;
    if (!lua_isstring(state, -1)) {
      lua_pushliteral(state, "reader function must return a string");
      return return_load_error(state);
    }
    const std::string_view piece = check_string(state, -1);
    if (piece.empty()) break;
    source.add(piece);
    lua_pop(state, 1);
  }
  return load_source(state, source.view(), name) == 0 ? 1 : return_load_error(state);
}

// The collector's settings are shared by all scripts, so changing them has no effect.
int base_collectgarbage(lua_State* state) {
  static constexpr const char* kOptions[] = {"collect", "step",     "count",      "stop",
                                             "restart", "setpause", "setstepmul", nullptr};
  const std::string_view option = kOptions[luaL_checkoption(state, 1, "collect", kOptions)];
  Supervisor& supervisor = Supervisor::of(state);
  if (option == "collect") {
    lua_pushinteger(state, lua_gc(state, LUA_GCCOLLECT, 0));
  } else if (option == "step") {
    lua_pushboolean(state, lua_gc(state, LUA_GCSTEP, luaL_optint(state, 2, 0)));
  } else if (option == "count") {
    lua_pushnumber(state, static_cast<double>(supervisor.memory_used()) / 1024);
  } else {
    lua_pushinteger(state, option.starts_with("set") ? 200 : 0);
  }
  supervisor.count_work(state, supervisor.memory_used());
  return 1;
}

int coroutine_create(lua_State* state) {
  luaL_argcheck(state, lua_isfunction(state, 1) && !lua_iscfunction(state, 1), 1,
                "Lua function expected");
  return call_wrapped(state);
}

// If a suspended coroutine's stack cannot grow, LuaJIT raises the error on that stack, and leaves
// it in a state that crashes a later resume. An empty frame makes LuaJIT refuse it as dead.
void make_room_for_arguments(lua_State* state, lua_State* coroutine) {
  lua_Debug frame;
  const int status = lua_status(coroutine);
  const bool suspended =
      status == LUA_YIELD || (status == 0 && !lua_getstack(coroutine, 0, &frame));
  if (!suspended) return;
  struct Room {
    lua_State* coroutine;
    int slots;
    bool made = false;
  } room{coroutine, lua_gettop(state) + 4};  // with a frame for the call
  const lua_CFunction grow = [](lua_State* caller) {
    Room& wanted = *static_cast<Room*>(lua_touserdata(caller, 1));
    wanted.made = lua_checkstack(wanted.coroutine, wanted.slots);
    return 0;
  };
  if (lua_cpcall(state, grow, &room) != 0) lua_settop(coroutine, 0);
  if (!room.made) fail(state, "too many arguments to resume");
}

int resume_wrapped(lua_State* state, lua_State* coroutine) {
  const Nesting nesting(state);
  make_room_for_arguments(state, coroutine);
  const int results = call_wrapped(state);
  Supervisor::of(state).raise_if_stopped(state);
  return results;
}

int coroutine_resume(lua_State* state) {
  luaL_argcheck(state, lua_isthread(state, 1), 1, "coroutine expected");
  return resume_wrapped(state, lua_tothread(state, 1));
}

// Upvalues: the function that LuaJIT's wrap() has made, and its coroutine.
int resume_own_coroutine(lua_State* state) {
  return resume_wrapped(state, lua_tothread(state, lua_upvalueindex(2)));
}

int coroutine_wrap(lua_State* state) {
  coroutine_create(state);
  lua_getupvalue(state, -1, 1);
  lua_pushcclosure(state, resume_own_coroutine, 2);
  return 1;
}

}  // namespace

void adapt_base(lua_State* state) {
  lua_getfield(state, -1, "next");
  lua_pushcclosure(state, base_pairs, 1);
  lua_setfield(state, -2, "pairs");
  wrap_functions(state, {{"tostring", base_tostring}});
  set_functions(state, {{"assert", base_assert},
                        {"collectgarbage", base_collectgarbage},
                        {"load", base_load},
                        {"loadstring", base_loadstring},
                        {"next", base_next},
                        {"pcall", base_pcall},
                        {"rawget", base_rawget},
                        {"rawset", base_rawset},
                        {"setmetatable", base_setmetatable},
                        {"tonumber", base_tonumber},
                        {"xpcall", base_xpcall}});
}

void adapt_coroutine(lua_State* state) {
  wrap_functions(
      state,
      {{"create", coroutine_create}, {"resume", coroutine_resume}, {"wrap", coroutine_wrap}});
}

}  // namespace kvorum::lua
