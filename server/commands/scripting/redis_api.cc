#include "server/commands/scripting/redis_api.h"

#include <array>
#include <charconv>
#include <cmath>
#include <initializer_list>
#include <string>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/text.h"
#include "server/commands/scripting/lua_values.h"
#include "server/commands/scripting/script_machine.h"
#include "server/commands/scripting/sha1.h"
#include "server/engine/node.h"
#include "server/engine/options/version.h"
#include "server/engine/script_numbers.h"

namespace kvorum::server {

namespace {

using NumberText = std::array<char, resp::kRealBytes>;

// Views of Lua's strings, and of `numbers`.
struct ScriptArguments {
  absl::InlinedVector<std::string_view, 16> words;
  absl::InlinedVector<NumberText, 16> numbers;
};

ScriptMachine& machine_of(lua_State* state) {
  return *static_cast<ScriptMachine*>(lua_touserdata(state, lua_upvalueindex(1)));
}

ScriptRun& script_run_of(lua_State* state) {
  ScriptRun* run = machine_of(state).running();
  if (run == nullptr)
    raise_error_table(state, "ERR this can only be called inside a script invocation");
  return *run;
}

// Lua's own conversion would keep only 14 digits. A replayed script gets 17, as it comes from a
// Redis before 7.0: later ones pass on only its effects.
std::string_view text_of_number(lua_State* state, int index, NumberText& buffer) {
  const double number = lua_tonumber(state, index);
  if (number != 0 && std::abs(number) < 0x1p53 && number == std::trunc(number))  // much faster
    return {buffer.data(),
            std::to_chars(buffer.begin(), buffer.end(), static_cast<int64_t>(number)).ptr};
  if (std::isnan(number)) return "nan";  // never "-nan"
  Node& node = script_run_of(state).context().node;
  if (!node.clock().replays() && script_numbers(node.tasks()) == kShortestNumbers)
    return resp::print_real(number == 0 ? 0 : number, buffer);  // never "-0"
  return {buffer.data(),
          std::to_chars(buffer.begin(), buffer.end(), number, std::chars_format::general, 17).ptr};
}

// Returns the error, or empty.
std::string_view read_script_arguments(lua_State* state, ScriptArguments& arguments) {
  const int count = lua_gettop(state);
  if (count == 0) return "ERR Please specify at least one argument for this redis lib call";
  for (int i = 1; i <= count; ++i) {
    const int type = lua_type(state, i);
    if (type == LUA_TSTRING) {
      arguments.words.push_back(text_at(state, i));
    } else if (type == LUA_TNUMBER) {
      arguments.numbers.reserve(static_cast<size_t>(count));  // so that no text moves
      arguments.words.push_back(text_of_number(state, i, arguments.numbers.emplace_back()));
    } else {
      return "ERR Lua redis lib command arguments must be strings or integers";
    }
  }
  return {};
}

// Pushes the reply. False if that is an error.
bool call_from_script(lua_State* state) {
  constexpr int64_t kInstructionsPerMicrosecond = 200;
  ScriptRun& run = script_run_of(state);
  ScriptArguments arguments;
  if (const std::string_view error = read_script_arguments(state, arguments); !error.empty()) {
    push_error_table(state, error);
    return false;
  }
  const TurnClock& clock = run.context().node.clock();
  const int64_t begin_us = clock.monotonic_us();
  std::string_view reply = run.call(arguments.words);
  if (run.stopped()) lua::Interpreter::stop(state);
  const bool failed = reply.starts_with('-');
  lua_settop(state, 0);  // the arguments may fill all 8,000 slots that a C function has
  push_reply(state, reply);
  const int64_t work = (1 + clock.monotonic_us() - begin_us) * kInstructionsPerMicrosecond;
  lua::Interpreter::count_work(state, static_cast<size_t>(work) + 20 * arguments.words.size());
  return !failed;
}

int redis_call(lua_State* state) { return call_from_script(state) ? 1 : lua_error(state); }

int redis_pcall(lua_State* state) {
  call_from_script(state);
  return 1;
}

int redis_acl_check_cmd(lua_State* state) {
  ScriptArguments arguments;
  const std::string_view error = read_script_arguments(state, arguments);
  if (!error.empty()) return raise_error_table(state, error);
  const ScriptRun& run = script_run_of(state);
  const resp::Arguments words = arguments.words;
  const Command* command = run.find(words);
  if (command == nullptr) {
    return raise_error_table(state, "ERR Invalid command passed to redis.acl_check_cmd()");
  }
  lua_pushboolean(state, run.allows(*command, words));
  return 1;
}

// True if the only argument is a string. Otherwise pushes an error.
bool has_one_string(lua_State* state) {
  if (lua_gettop(state) == 1 && lua_type(state, 1) == LUA_TSTRING) return true;
  push_error_table(state, "ERR wrong number or type of arguments");
  return false;
}

int redis_error_reply(lua_State* state) {
  if (!has_one_string(state)) return 1;
  std::string_view text = lua_tostring(state, 1);
  lua::Interpreter::count_work(state, text.size());
  if (text.starts_with('-')) text.remove_prefix(1);
  text = text.substr(0, text.find_last_not_of("\r\n") + 1);
  const bool has_code = text.find(' ') != std::string_view::npos;
  push_error_table(state, base::concat(has_code ? "" : "ERR ", text));
  return 1;
}

int redis_status_reply(lua_State* state) {
  if (has_one_string(state)) wrap_in_table(state, "ok");
  return 1;
}

int redis_sha1hex(lua_State* state) {
  if (lua_gettop(state) != 1) return raise_error_table(state, "ERR wrong number of arguments");
  const std::string_view text = text_at(state, 1);
  lua::Interpreter::count_work(state, 100 + text.size());
  lua::push_string(state, sha1_hex(text));
  return 1;
}

int redis_setresp(lua_State* state) {
  if (lua_gettop(state) != 1)
    return raise_error_table(state, "ERR redis.setresp() requires one argument.");
  const double version = std::trunc(lua_tonumber(state, 1));
  if (version != 2 && version != 3)
    return raise_error_table(state, "ERR RESP version must be 2 or 3.");
  script_run_of(state).set_protocol(version == 2 ? resp::Protocol::kResp2 : resp::Protocol::kResp3);
  return 0;
}

// Has no effect: all nodes have the same keys.
int redis_set_repl(lua_State* state) {
  if (lua_gettop(state) != 1)
    return raise_error_table(state, "ERR redis.set_repl() requires two arguments.");
  const double flags = lua_tonumber(state, 1);
  if (flags >= 0 && flags <= 3) return 0;
  return raise_error_table(
      state, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
}

int redis_log(lua_State* state) {
  constexpr size_t kMaxLineBytes = 1024;
  using enum LogLevel;
  constexpr LogLevel kLevels[] = {kDebug, kDebug, kInfo, kWarning};
  const int count = lua_gettop(state);
  if (count < 2) return raise_error_table(state, "ERR redis.log() requires two arguments or more.");
  if (!lua_isnumber(state, 1))
    return raise_error_table(state, "ERR First argument must be a number (log level).");
  const double level = lua_tonumber(state, 1);
  if (!(level >= 0 && level < 4)) return raise_error_table(state, "ERR Invalid debug level.");
  std::string line = "a script says:";
  for (int i = 2; i <= count && line.size() < kMaxLineBytes; ++i) {
    if (lua_isstring(state, i))
      line += base::concat(" ", text_at(state, i).substr(0, kMaxLineBytes));
  }
  machine_of(state).host().log(kLevels[static_cast<int>(level)], line);
  lua::Interpreter::count_work(state, 1000);
  return 0;
}

// The stopwatch and not processor time, so that the simulator can replay a script.
int os_clock(lua_State* state) {
  lua_pushnumber(state, static_cast<double>(machine_of(state).host().stopwatch_us()) / 1e6);
  return 1;
}

template <bool kValue>
int return_boolean(lua_State* state) {
  lua_pushboolean(state, kValue);
  return 1;
}

void add_api_functions(lua_State* state, ScriptMachine& machine,
                       std::initializer_list<luaL_Reg> functions) {
  for (const auto& [name, function] : functions) {
    lua_pushlightuserdata(state, &machine);
    lua_pushcclosure(state, function, 1);
    lua_setfield(state, -2, name);
  }
}

void add_api_numbers(lua_State* state, std::initializer_list<std::pair<const char*, int>> numbers) {
  for (const auto& [name, number] : numbers) {
    lua_pushinteger(state, number);
    lua_setfield(state, -2, name);
  }
}

}  // namespace

void push_basic_redis_table(lua_State* state, ScriptMachine& machine) {
  const std::string& announced = machine.options().redis_version;
  lua_pushliteral(state, "kvorum");
  wrap_in_table(state, "SERVER_NAME");
  for (const char* name : {"REDIS_VERSION", "VALKEY_VERSION"}) {
    lua::push_string(state, announced);
    lua_setfield(state, -2, name);
  }
  const int version = version_number(announced).value();
  add_api_numbers(state, {{"REDIS_VERSION_NUM", version},
                          {"VALKEY_VERSION_NUM", version},
                          {"LOG_DEBUG", 0},
                          {"LOG_VERBOSE", 1},
                          {"LOG_NOTICE", 2},
                          {"LOG_WARNING", 3}});
  add_api_functions(state, machine, {{"log", redis_log}});
}

void push_redis_table(lua_State* state, ScriptMachine& machine, bool for_eval) {
  push_basic_redis_table(state, machine);
  add_api_numbers(
      state,
      {{"REPL_NONE", 0}, {"REPL_AOF", 1}, {"REPL_SLAVE", 2}, {"REPL_REPLICA", 2}, {"REPL_ALL", 3}});
  add_api_functions(state, machine,
                    {{"acl_check_cmd", redis_acl_check_cmd},
                     {"call", redis_call},
                     {"error_reply", redis_error_reply},
                     {"pcall", redis_pcall},
                     {"set_repl", redis_set_repl},
                     {"setresp", redis_setresp},
                     {"sha1hex", redis_sha1hex},
                     {"status_reply", redis_status_reply}});
  if (!for_eval) return;
  add_api_functions(state, machine,
                    {{"breakpoint", return_boolean<false>},
                     {"debug", [](lua_State*) { return 0; }},
                     {"replicate_commands", return_boolean<true>}});
}

void push_os_table(lua_State* state, ScriptMachine& machine) {
  lua_newtable(state);
  add_api_functions(state, machine, {{"clock", os_clock}});
}

}  // namespace kvorum::server
