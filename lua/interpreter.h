// A Lua 5.1 interpreter (LuaJIT with its compiler off) for scripts that are not trusted. They have
// the libraries that Redis gives them, cannot change anything that another script sees, and can be
// stopped. The embedder adds its own functions with Lua's C API.
//
// Lua's errors unwind C++ frames as exceptions do: destructors run, and no function in between may
// be noexcept. The embedder reads a script's tables with the raw functions, and never writes to
// them: they may be views (see make_read_only). As in Redis, a script's pcall() returns the field
// `err` of an error that is a table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <lua.hpp>
#include <memory>
#include <string_view>

namespace kvorum::lua {

class Supervisor;

enum class Outcome {
  kOk,
  kError,
  kStopped,      // `may_continue` returned false, or stop() was called
  kOutOfMemory,  // the limit was reached; like a stop, a script cannot catch that
};

class Interpreter {
 public:
  // `memory_limit` is for all that is alive in the interpreter. It is enforced only inside
  // compile() and call(): elsewhere the C API raises no memory errors.
  //
  // `may_continue` is called inside compile() and call(), every 10,000 instructions or as much
  // work in a library function (more often while a large string or table exists), after
  // base::keep_alive(). It must not use the interpreter.
  Interpreter(size_t memory_limit, std::function<bool()> may_continue);
  ~Interpreter();
  Interpreter(const Interpreter&) = delete;
  Interpreter& operator=(const Interpreter&) = delete;

  // The stack that the methods below work on. A C function uses the state that it is given, which
  // is another one inside a coroutine.
  [[nodiscard]] lua_State* state() const { return state_; }

  [[nodiscard]] size_t memory_used() const;
  void set_memory_limit(size_t bytes);
  // Between calls: collects garbage if there may be much of it, which would slow the next call.
  void collect_if_grown();

  // Of the current compile() or call(), up to the last `may_continue`. Never too high, but it can
  // be about half the truth: LuaJIT does not tell how far its counter got before an early check.
  [[nodiscard]] uint64_t instructions_run() const;

  // Pushes the function, or else an error message. Refuses bytecode. `chunk_name` is for messages,
  // as in "@user_script". The function can be kept (luaL_ref) and called any number of times.
  [[nodiscard]] Outcome compile(std::string_view source, const char* chunk_name);

  // Like lua_pcall(): unless the outcome is kOk, one error value is pushed. `handler` is the stack
  // index of a C function or 0; it may be called for a stop too. Calls do not nest.
  [[nodiscard]] Outcome call(int arguments, int results, int handler = 0);

  // For a C function that a script has called: ends the script with kStopped.
  [[noreturn]] static void stop(lua_State* state);
  // For the same: counts its work as so many instructions. May call `may_continue` and stop.
  static void count_work(lua_State* state, size_t instructions);

  // Pops a value and makes it a global. Cheap enough for KEYS and ARGV before each call.
  void set_global(const char* name);

  enum class Missing {
    kNil,
    kError,  // "Script attempted to access nonexistent global variable 'name'"
  };
  // Replaces the table on top of the stack by a read-only view of it. Tables inside it are not
  // affected. To the raw functions of the C API a view is an empty table.
  void make_read_only(Missing missing = Missing::kNil);

  // Pops a table. Until restore_globals() its fields are the only globals, for all functions,
  // whenever they were compiled.
  void replace_globals();
  void restore_globals();

 private:
  const std::unique_ptr<Supervisor> supervisor_;
  lua_State* const state_;
  int globals_ = LUA_NOREF;  // the real table, in the registry
};

}  // namespace kvorum::lua
