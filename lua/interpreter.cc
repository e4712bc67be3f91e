#include "lua/interpreter.h"

#include <initializer_list>
#include <utility>

#include "lua/libraries.h"
#include "lua/read_only.h"
#include "lua/source.h"
#include "lua/supervisor.h"

namespace kvorum::lua {
namespace {

using Names = std::initializer_list<const char*>;

// Pushes a new table with these fields of one of LuaJIT's libraries. What a later LuaJIT adds stays
// out of the sandbox.
void push_selection(lua_State* state, const char* library, Names names) {
  lua_newtable(state);
  lua_getglobal(state, library);
  for (const char* name : names) {
    lua_getfield(state, -1, name);
    lua_setfield(state, -3, name);
  }
  lua_pop(state, 1);
}

void add_library(lua_State* state, const char* name, void (*complete)(lua_State*),
                 Names taken = {}) {
  push_selection(state, name, taken);
  complete(state);
  replace_by_view(state);
  lua_setfield(state, -2, name);
}

// Without getfenv and setfenv no script changes the globals of a cached function. Without newproxy
// none has a finalizer, which would run without the hook and during other scripts.
void push_globals(lua_State* state) {
  for (const lua_CFunction open :
       {luaopen_base, luaopen_table, luaopen_string, luaopen_math, luaopen_bit}) {
    lua_pushcfunction(state, open);
    lua_call(state, 0, 0);
  }
  push_selection(state, "_G",
                 {"_VERSION", "error", "gcinfo", "getmetatable", "ipairs", "next", "rawequal",
                  "select", "tostring", "type", "unpack"});
  adapt_base(state);
  add_library(state, "coroutine", adapt_coroutine,
              {"create", "resume", "running", "status", "wrap", "yield"});
  add_library(state, "table", adapt_table, {"foreach", "foreachi", "getn", "maxn", "sort"});
  add_library(state, "string", adapt_string, {"dump", "len", "lower", "reverse", "upper"});
  add_library(state, "math", adapt_math,
              {"abs", "acos",  "asin", "atan",  "atan2", "ceil",  "cos",   "cosh", "deg",
               "exp", "floor", "fmod", "frexp", "huge",  "ldexp", "log10", "modf", "pi",
               "pow", "rad",   "sin",  "sinh",  "sqrt",  "tan",   "tanh"});
  add_library(state, "bit", adapt_bit,
              {"arshift", "bnot", "bswap", "lshift", "rol", "ror", "rshift", "tobit"});
  add_library(state, "cjson", fill_cjson);
  add_library(state, "cmsgpack", fill_cmsgpack);
  add_library(state, "struct", fill_struct);
}

// ("a"):find() has to reach the adapted library too. The helpers of rewritten source are looked up
// before it, in a table that scripts cannot get.
void protect_string_metatable(lua_State* state) {
  const auto push_metatable = [state] {
    lua_newtable(state);
    lua_getglobal(state, "string");
    lua_setfield(state, -2, "__index");
  };
  lua_pushliteral(state, "");
  lua_newtable(state);
  push_source_helpers(state);
  push_metatable();
  lua_setmetatable(state, -2);
  lua_setfield(state, -2, "__index");
  push_metatable();
  replace_by_view(state);
  lua_setfield(state, -2, "__metatable");
  lua_setmetatable(state, -2);
  lua_pop(state, 1);
}

}  // namespace

Interpreter::Interpreter(size_t memory_limit, std::function<bool()> may_continue)
    : supervisor_(std::make_unique<Supervisor>(memory_limit, std::move(may_continue))),
      state_(supervisor_->main_state()) {
  push_globals(state_);
  lua_pushvalue(state_, -1);
  globals_ = luaL_ref(state_, LUA_REGISTRYINDEX);
  make_read_only(Missing::kError);
  lua_pushvalue(state_, -1);
  set_global("_G");
  lua_replace(state_, LUA_GLOBALSINDEX);
  protect_string_metatable(state_);
}

Interpreter::~Interpreter() = default;

size_t Interpreter::memory_used() const { return supervisor_->memory_used(); }

void Interpreter::set_memory_limit(size_t bytes) { supervisor_->set_memory_limit(bytes); }

void Interpreter::collect_if_grown() { supervisor_->collect_if_grown(); }

uint64_t Interpreter::instructions_run() const { return supervisor_->instructions_run(); }

Outcome Interpreter::compile(std::string_view source, const char* chunk_name) {
  const int base = lua_gettop(state_);
  supervisor_->begin_run();
  return supervisor_->end_run(load_source(state_, source, chunk_name), base);
}

Outcome Interpreter::call(int arguments, int results, int handler) {
  const int base = lua_gettop(state_) - arguments - 1;
  supervisor_->begin_run();
  return supervisor_->end_run(lua_pcall(state_, arguments, results, handler), base);
}

void Interpreter::stop(lua_State* state) { Supervisor::of(state).stop(state, Outcome::kStopped); }

void Interpreter::count_work(lua_State* state, size_t instructions) {
  Supervisor::of(state).count_work(state, instructions);
}

void Interpreter::set_global(const char* name) {
  lua_rawgeti(state_, LUA_REGISTRYINDEX, globals_);
  lua_insert(state_, -2);
  lua_setfield(state_, -2, name);
  lua_pop(state_, 1);
}

void Interpreter::make_read_only(Missing missing) {
  if (missing == Missing::kError) forbid_missing_fields(state_);
  replace_by_view(state_);
}

void Interpreter::replace_globals() {
  if (push_viewed_table(state_, -1)) lua_remove(state_, -2);
  forbid_missing_fields(state_);
  redirect_view(state_, LUA_GLOBALSINDEX);
}

void Interpreter::restore_globals() {
  lua_rawgeti(state_, LUA_REGISTRYINDEX, globals_);
  redirect_view(state_, LUA_GLOBALSINDEX);
}

}  // namespace kvorum::lua
