// The subcommands of SCRIPT, and FUNCTION KILL.
#include "base/long_work.h"
#include "server/cluster/commands/handlers.h"
#include "server/commands/scripting/handlers.h"
#include "server/commands/scripting/script_error.h"
#include "server/commands/scripting/scripts.h"
#include "server/commands/scripting/stored_scripts.h"
#include "server/commands/system_keys.h"
#include "server/engine/arguments.h"
#include "server/engine/flush_mode.h"

namespace kvorum::server {

namespace {

void kill_running_script(CommandContext& context, bool function) {
  Scripts& scripts = Scripts::of(context.node);
  const ScriptRun* run = scripts.running();
  if (run == nullptr && pass_on_script_kill(context, function)) return;
  if (run == nullptr) return context.reply.error("NOTBUSY No scripts in execution right now.");
  if (run->is_function() != function) return context.reply.error(scripts.busy_error().text());
  scripts.kill();
  context.reply.ok();
}

}  // namespace

// FUNCTION KILL
void function_kill_command(CommandContext& context) {
  kill_running_script(context, /*function=*/true);
}

// SCRIPT DEBUG YES | SYNC | NO
void script_debug_command(CommandContext& context) {
  const std::string_view mode = context.arguments[2];
  if (is_word(mode, "NO")) return context.reply.ok();
  const bool known = is_word(mode, "YES") || is_word(mode, "SYNC");
  context.reply.error(known ? "ERR kvorum has no debugger for scripts"
                            : "ERR Use SCRIPT DEBUG YES/SYNC/NO");
}

// SCRIPT EXISTS sha1 [sha1 ...]
void script_exists_command(CommandContext& context) {
  ScriptCache& cache = Scripts::of(context.node).cache();
  context.reply.array(context.arguments.size() - 2);
  base::LongLoop loop;
  for (const std::string_view sha : context.arguments.subspan(2)) {
    context.reply.integer(cache.find(sha) != nullptr || cache.find_logged(sha) ? 1 : 0);
    loop.step();
  }
}

// SCRIPT FLUSH [ASYNC | SYNC]
void script_flush_command(CommandContext& context) {
  if (!has_valid_flush_mode(context.arguments, 2)) {
    return context.reply.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  }
  Scripts::of(context.node).cache().flush();
  context.reply.ok();
}

// SCRIPT KILL
void script_kill_command(CommandContext& context) {
  kill_running_script(context, /*function=*/false);
}

// SCRIPT LOAD script
void script_load_command(CommandContext& context) {
  ScriptCache& cache = Scripts::of(context.node).cache();
  const absl::StatusOr<const CachedScript*> added =
      cache.add(context.arguments[2], ScriptCache::Source::kLoad);
  if (!added.ok()) return reply_script_error(context, added.status());
  const CachedScript& script = **added;
  context.keys.depend_on_system_key(storage::kScriptsKey);
  if (!cache.find_logged(script.sha))
    put_system_field(context, storage::kScriptsKey, script.sha, script.body);
  context.reply.bulk(script.sha);
}

// SCRIPT SHOW sha1
void script_show_command(CommandContext& context) {
  ScriptCache& cache = Scripts::of(context.node).cache();
  const std::string_view sha = context.arguments[2];
  if (const CachedScript* script = cache.find(sha)) return context.reply.bulk(script->body);
  if (const auto body = cache.find_logged(sha)) return context.reply.bulk(*body);
  context.reply.error("NOSCRIPT No matching script.");
}

}  // namespace kvorum::server
