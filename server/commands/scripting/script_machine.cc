#include "server/commands/scripting/script_machine.h"

#include <utility>

#include "base/long_work.h"
#include "base/text.h"
#include "server/commands/scripting/redis_api.h"
#include "server/commands/scripting/script_error.h"
#include "server/commands/scripting/script_result.h"
#include "server/engine/keys/key_access.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

namespace {

// The error handler always lies at the bottom of the stack.
constexpr int kErrorHandlerIndex = 1;
// Limits for loading code that a client sends. Counting instructions is not enough: one may work on
// a long string, and the compiler takes quadratic time on some input.
constexpr uint64_t kMaxLoadInstructions = 50'000'000;
constexpr int64_t kMaxLoadUs = 5'000'000;
// A stored library has been acknowledged and must load on every node. So it has no time limit, and
// far more instructions, as their count is not exact. It has a limit at all only because an import
// stores code without running it.
constexpr uint64_t kMaxStoredLoadInstructions = 10 * kMaxLoadInstructions;

}  // namespace

ScriptMachine::ScriptMachine(Host& host, const Options& options, Kind kind)
    : host_(host),
      options_(options),
      kind_(kind),
      lua_(options.script_memory_limit, [this] { return may_continue(); }),
      state_(lua_.state()) {
  push_redis_table(state_, *this, kind == Kind::kScripts);
  lua_.make_read_only();
  lua_pushvalue(state_, -1);
  lua_.set_global("redis");
  lua_.set_global("server");
  push_os_table(state_, *this);
  lua_.make_read_only();
  lua_.set_global("os");
  lua_pushlightuserdata(state_, this);
  lua_pushcclosure(state_, note_error_place, 1);
}

bool ScriptMachine::may_continue() {
  if (running_ != nullptr) return running_->may_continue();
  if (!origin_.stored && host_.stopwatch_us() - origin_.begin_us > kMaxLoadUs) return false;
  const uint64_t limit = origin_.stored ? kMaxStoredLoadInstructions : kMaxLoadInstructions;
  return loading_ == nullptr || lua_.instructions_run() <= limit;
}

absl::StatusOr<LuaReference> ScriptMachine::compile(std::string_view code, Origin origin,
                                                    size_t extra_bytes) {
  origin_ = origin;
  lua_.set_memory_limit(options_.script_memory_limit + extra_bytes);
  const lua::Outcome outcome = lua_.compile(without_shebang(code), chunk_name());
  if (outcome == lua::Outcome::kOk) return LuaReference(state_);
  const std::string message(text_at(state_, -1));
  lua_pop(state_, 1);
  if (outcome == lua::Outcome::kStopped) return script_error(kCompileTimeError);
  if (outcome == lua::Outcome::kOutOfMemory) return script_error(kScriptMemoryError);
  return script_error("ERR Error compiling ",
                      kind_ == Kind::kScripts ? "script (new function): " : "function: ", message);
}

absl::StatusOr<RegisteredFunctions> ScriptMachine::load_library(std::string_view code,
                                                                Origin origin) {
  // Whether a stored library loads must not depend on what the others hold.
  const absl::StatusOr<LuaReference> chunk =
      compile(code, origin, origin.stored ? memory_used() : 0);
  if (!chunk.ok()) return chunk.status();
  push_basic_redis_table(state_, *this);
  push_register_function(state_, &loading_);
  lua_setfield(state_, -2, "register_function");
  lua_.make_read_only(lua::Interpreter::Missing::kError);
  wrap_in_table(state_, "redis");
  lua_getfield(state_, -1, "redis");
  lua_setfield(state_, -2, "server");
  lua_.replace_globals();

  RegisteredFunctions functions;
  loading_ = &functions;
  chunk->push();
  const lua::Outcome outcome = lua_.call(0, 0);
  loading_ = nullptr;
  lua_.restore_globals();
  lua_.collect_if_grown();
  if (outcome != lua::Outcome::kOk) {
    const std::string error = pop_error();
    if (outcome == lua::Outcome::kOutOfMemory) return script_error(kScriptMemoryError);
    if (outcome == lua::Outcome::kStopped) return script_error(kLoadTimeError);
    return script_error("ERR Error registering functions: ", error);
  }
  if (functions.empty()) return script_error("ERR No functions registered");
  return functions;
}

void ScriptMachine::push_strings(resp::Arguments strings) {
  lua_createtable(state_, static_cast<int>(strings.size()), 0);
  base::LongLoop loop;
  int index = 0;
  for (const std::string_view text : strings) {
    lua::push_string(state_, text);
    lua_rawseti(state_, -2, ++index);
    loop.step_over(text.size());
  }
}

void ScriptMachine::run(const LuaReference& function, ScriptRun& run, size_t keys) {
  const resp::Arguments arguments = run.context().arguments.subspan(3);
  lua_.set_memory_limit(options_.script_memory_limit);
  function.push();
  push_strings(arguments.first(keys));
  push_strings(arguments.subspan(keys));
  if (kind_ == Kind::kScripts) {
    lua_.set_global("ARGV");
    lua_.set_global("KEYS");
  }
  error_place_.clear();
  running_ = &run;
  run.begin();
  const lua::Outcome outcome = lua_.call(kind_ == Kind::kScripts ? 0 : 2, 1, kErrorHandlerIndex);
  run.end();
  if (outcome == lua::Outcome::kOk) write_script_result(state_, run);
  if (outcome == lua::Outcome::kError) reply_error(run);
  if (outcome == lua::Outcome::kOutOfMemory) run.context().keys.refuse(kScriptMemoryError);
  ran_out_of_memory_ |= outcome == lua::Outcome::kOutOfMemory;
  running_ = nullptr;
  release_values();
}

void ScriptMachine::release_values() {
  lua_settop(state_, kErrorHandlerIndex);
  if (kind_ == Kind::kScripts) {
    for (const char* name : {"KEYS", "ARGV"}) {
      lua_pushnil(state_);
      lua_.set_global(name);
    }
  }
  lua_.collect_if_grown();
}

// --- Errors.

int ScriptMachine::note_error_place(lua_State* state) {
  auto& self = *static_cast<ScriptMachine*>(lua_touserdata(state, lua_upvalueindex(1)));
  lua_Debug frame;
  for (int level = 1; level <= 8 && lua_getstack(state, level, &frame) != 0; ++level) {
    lua_getinfo(state, "Sl", &frame);
    if (frame.currentline <= 0 || std::string_view(frame.source) != self.chunk_name()) continue;
    self.error_place_ = base::concat(", on ", self.chunk_name(), ":", frame.currentline);
    break;
  }
  return 1;
}

std::string ScriptMachine::pop_error() {
  std::string error = "ERR unknown error";
  if (lua_isstring(state_, -1)) {
    error = base::concat("ERR ", lua_tostring(state_, -1));
  } else if (lua_isboolean(state_, -1)) {
    error = lua_toboolean(state_, -1) ? "ERR true" : "ERR false";
  } else if (!lua_istable(state_, -1)) {
    error = base::concat("ERR ", luaL_typename(state_, -1));
  } else if (push_field_of_type(state_, "err", LUA_TSTRING)) {
    error = lua_tostring(state_, -1);
  }
  lua_settop(state_, kErrorHandlerIndex);
  return error;
}

void ScriptMachine::reply_error(ScriptRun& run) {
  if (lua_istable(state_, -1) && push_field_of_type(state_, kErrorCounted, LUA_TBOOLEAN)) {
    run.context().session.activity.error_counted = true;
    lua_pop(state_, 1);
  }
  const std::string error = pop_error();
  run.context().reply.error(base::concat(error, " script: ", run.name(), error_place_, "."));
}

}  // namespace kvorum::server
