// The commands that run a script or a function.
#include <utility>

#include "base/long_work.h"
#include "server/commands/scripting/handlers.h"
#include "server/commands/scripting/script_error.h"
#include "server/commands/scripting/scripts.h"
#include "server/commands/scripting/sha1.h"
#include "server/commands/scripting/stored_scripts.h"
#include "server/engine/arguments.h"
#include "server/engine/keys/rollback.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

namespace {

bool read_script_key_count(CommandContext& context, size_t& keys,
                           std::string_view error = kNotAnInteger) {
  int64_t count = 0;
  if (!read_integer(context, context.arguments[2], count, error)) return false;
  if (count < 0) return fail_with(context, "ERR Number of keys can't be negative");
  keys = static_cast<size_t>(count);
  return keys <= context.arguments.size() - 3 ||
         fail_with(context, "ERR Number of keys can't be greater than number of args");
}

// The script has only read so far, so the leader can run it again from the start.
void send_script_to_leader(CommandContext& context) {
  Blocked wait;
  // A function that only reads here may have been replaced at the leader by one that writes.
  const bool may_differ = (context.command.flags & command_flag::kScriptByName) != 0;
  wait.command = may_differ ? context.node.commands().find(context.arguments[0]) : &context.command;
  for (const std::string_view each : context.arguments) {
    wait.arguments.push_back(base::copy_of_long(each));
  }
  context.node.waits().block_at_leader(context.session, std::move(wait));
}

void run_in_machine(ScriptMachine& machine, const LuaReference& function, ScriptRun run,
                    size_t keys) {
  const std::string_view refusal = run.refusal();
  if (!refusal.empty()) return run.context().reply.error(refusal);
  Node& node = run.context().node;
  const int64_t begin_us = node.clock().monotonic_us();
  run_or_roll_back(run.context(), [&] { machine.run(function, run, keys); });
  Scripts::of(node).pace().script_ran(node.clock().monotonic_us() - begin_us);
  if (run.needs_leader()) send_script_to_leader(run.context());
}

void run_cached_script(CommandContext& context, const CachedScript& script, size_t keys) {
  run_in_machine(*Scripts::of(context.node).cache().machine(), script.function,
                 ScriptRun(context, script.sha, script.flags), keys);
}

void run_script_body(CommandContext& context, std::string_view body, size_t keys,
                     ScriptCache::Source source) {
  const absl::StatusOr<const CachedScript*> script =
      Scripts::of(context.node).cache().add(body, source);
  if (!script.ok()) return reply_script_error(context, script.status());
  run_cached_script(context, **script, keys);
}

}  // namespace

// EVAL script numkeys [key ...] [arg ...]
void eval_command(CommandContext& context) {
  size_t keys = 0;
  if (read_script_key_count(context, keys))
    run_script_body(context, context.arguments[1], keys, ScriptCache::Source::kEval);
}

// EVALSHA sha1 numkeys [key ...] [arg ...]
void evalsha_command(CommandContext& context) {
  const std::string_view sha = context.arguments[1];
  if (sha.size() != kSha1Digits) return context.reply.error(kNoSuchScript);
  size_t keys = 0;
  if (!read_script_key_count(context, keys)) return;
  ScriptCache& cache = Scripts::of(context.node).cache();
  const CachedScript* script = cache.find(sha);
  // That the script exists, or does not, may rest on an uncommitted SCRIPT LOAD or FLUSH.
  if (script == nullptr || script->only_loaded)
    context.keys.depend_on_system_key(storage::kScriptsKey);
  if (script != nullptr) return run_cached_script(context, *script, keys);
  const std::optional<std::string_view> body = cache.find_logged(sha);
  if (!body) {
    // A SCRIPT FLUSH does not change kScriptsKey if there are only scripts of EVAL.
    context.keys.depend_on_system_key(storage::kScriptFlushesKey);
    return context.reply.error(kNoSuchScript);
  }
  run_script_body(context, *body, keys, ScriptCache::Source::kLoad);
}

// FCALL function numkeys [key ...] [arg ...]
void fcall_command(CommandContext& context) {
  context.keys.depend_on_system_key(storage::kFunctionsKey);
  Libraries& libraries = Scripts::of(context.node).libraries();
  const RegisteredFunction* function = libraries.find(context.arguments[1]);
  if (function == nullptr) return context.reply.error("ERR Function not found");
  size_t keys = 0;
  if (!read_script_key_count(context, keys, "ERR Bad number of keys provided")) return;
  run_in_machine(*libraries.machine(), function->callback,
                 ScriptRun(context, function->name, function->flags), keys);
}

}  // namespace kvorum::server
