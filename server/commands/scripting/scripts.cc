#include "server/commands/scripting/scripts.h"

#include "server/commands/scripting/handlers.h"
#include "server/commands/scripting/stored_scripts.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/key_waiters.h"
#include "server/engine/stats/info_lines.h"

namespace kvorum::server {

std::unique_ptr<ScriptInterface> make_scripts(Node& node) {
  return std::make_unique<Scripts>(node);
}

Scripts::Scripts(Node& node)
    : node_(node),
      cache_(node.host(), node.options().values(), node.clock(), node.log(), node.keys(),
             node.statistics()),
      libraries_(node.host(), node.options().values(), node.keys()) {}

Scripts& Scripts::of(Node& node) { return static_cast<Scripts&>(node.scripts()); }

ScriptRun* Scripts::running() const {
  for (const ScriptMachine* machine : {cache_.machine(), libraries_.machine()}) {
    if (machine != nullptr && machine->running() != nullptr) return machine->running();
  }
  return nullptr;
}

bool Scripts::prepare(const Command& command, std::string_view script) {
  usage_ = ScriptUsage();
  usage_.begin_us = node_.clock().monotonic_us();
  if (command.flags & command_flag::kScriptByName) {
    const RegisteredFunction* function = libraries_.find(script);
    return function != nullptr && function->flags.no_writes();
  }
  if (!(command.flags & command_flag::kScriptBySha)) {
    const absl::StatusOr<const CachedScript*> added = cache_.add(script);
    return added.ok() && (*added)->flags.no_writes();
  }
  if (const CachedScript* cached = cache_.find(script)) return cached->flags.no_writes();
  // Do not add it to the cache: a SCRIPT FLUSH that this node has forwarded may soon remove it.
  const std::string_view body = cache_.find_logged(script).value_or("");
  return flags_of_script(body).value_or(ScriptFlags()).no_writes();
}

bool Scripts::delays_waiters() const {
  return pace_.input_unread() && node_.waits().key_waiters().any_filled();
}

std::optional<Scripts::Cached> Scripts::find_unlogged(std::string_view sha) {
  const CachedScript* script = cache_.find(sha);
  if (script == nullptr || cache_.find_logged(sha).has_value()) return std::nullopt;
  return Cached{script->body, script->serial, cache_.flushes()};
}

FixedRefusal Scripts::busy_error() const {
  return running()->is_function() ? kBusyWithFunction : kBusyWithScript;
}

void Scripts::kill() {
  running()->context().keys.refuse("ERR Script killed by user with SCRIPT KILL...");
}

void write_script_memory(Node& node, InfoLines& lines) {
  ScriptCache& cache = Scripts::of(node).cache();
  Libraries& libraries = Scripts::of(node).libraries();
  size_t library_count = 0, function_count = 0, code_bytes = 0;
  if (node.loaded()) {
    cache.follow_log();
    library_count = libraries.all().size();
    function_count = libraries.function_count();
    for (const auto& [name, library] : libraries.all()) code_bytes += library.code.size();
  }
  const auto used = [](const ScriptMachine* machine) {
    return machine == nullptr ? 0 : machine->memory_used();
  };
  lines.add_bytes("used_memory_lua", used(cache.machine()));
  lines.add("used_memory_vm_eval", used(cache.machine()));
  lines.add("used_memory_scripts_eval", cache.bytes());
  lines.add("number_of_cached_scripts", cache.size());
  lines.add("number_of_functions", function_count);
  lines.add("number_of_libraries", library_count);
  lines.add("used_memory_vm_functions", used(libraries.machine()));
  lines.add_bytes("used_memory_vm_total", used(cache.machine()) + used(libraries.machine()));
  lines.add("used_memory_functions", code_bytes);
  lines.add_bytes("used_memory_scripts", cache.bytes() + code_bytes);
}

}  // namespace kvorum::server
