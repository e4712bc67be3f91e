// A Lua interpreter with the table `redis`. A node has one for scripts and one for functions, each
// made when it is first needed. Belongs to the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "lua/interpreter.h"
#include "server/commands/scripting/lua_values.h"
#include "server/commands/scripting/register_function.h"
#include "server/commands/scripting/script_run.h"
#include "server/engine/host/host.h"
#include "server/engine/options/options.h"

namespace kvorum::server {

class ScriptMachine {
 public:
  enum class Kind : uint8_t { kScripts, kFunctions };
  struct Origin {
    bool stored = false;   // the code is in the log: it has to load however long that takes
    int64_t begin_us = 0;  // otherwise: from when its time counts, by the stopwatch
  };

  ScriptMachine(Host& host, const Options& options, Kind kind);

  Host& host() const { return host_; }
  const Options& options() const { return options_; }
  ScriptRun* running() const { return running_; }
  size_t memory_used() const { return lua_.memory_used(); }
  // True once any run has ended at the memory limit.
  bool ran_out_of_memory() const { return ran_out_of_memory_; }

  // `extra_bytes` is added to the memory limit.
  absl::StatusOr<LuaReference> compile(std::string_view code, Origin origin,
                                       size_t extra_bytes = 0);
  // Runs the code of a library, and returns the functions that it registers.
  absl::StatusOr<RegisteredFunctions> load_library(std::string_view code, Origin origin);
  // Runs a script or function and writes its reply, unless it is stopped. `keys`: how many of its
  // arguments are keys.
  void run(const LuaReference& function, ScriptRun& run, size_t keys);

 private:
  static int note_error_place(lua_State* state);
  bool may_continue();
  void release_values();
  void push_strings(resp::Arguments strings);
  std::string pop_error();
  void reply_error(ScriptRun& run);
  const char* chunk_name() const {
    return kind_ == Kind::kScripts ? "@user_script" : "@user_function";
  }

  Host& host_;
  const Options& options_;
  const Kind kind_;
  lua::Interpreter lua_;
  lua_State* const state_;
  ScriptRun* running_ = nullptr;
  RegisteredFunctions* loading_ = nullptr;
  Origin origin_;  // of what is being compiled or loaded
  bool ran_out_of_memory_ = false;
  std::string error_place_;  // ", on @user_script:3"; empty: not known
};

}  // namespace kvorum::server
