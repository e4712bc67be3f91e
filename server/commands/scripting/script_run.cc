#include "server/commands/scripting/script_run.h"

#include <algorithm>
#include <cstdlib>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/commands/scripting/scripts.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/call_accounting.h"
#include "server/engine/dispatch/refusals.h"
#include "server/engine/dispatch/renamed_commands.h"
#include "server/engine/dispatch/replayed_command.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/keys/eviction.h"
#include "server/engine/node.h"
#include "server/engine/replies/monitor.h"
#include "server/engine/replies/tracking.h"

namespace kvorum::server {

using namespace command_flag;

namespace {

// The keys that fill the memory may not be committed.
std::string_view memory_refusal(CommandContext& context) {
  context.keys.depend_on(context.node.log().last().lsn);
  static const std::string kError = kOutOfMemory.text();
  return kError;
}

}  // namespace

ScriptRun::ScriptRun(CommandContext& context, std::string_view name, ScriptFlags flags)
    : context_(context),
      name_(name),
      flags_(flags),
      read_only_(flags.no_writes() || !(context.command.flags & kWrite)),
      client_database_(context.session.database),
      usage_(Scripts::of(context.node).usage()) {
  lacks_memory_ = !flags.allow_oom() && context.node.eviction().out_of_memory() &&
                  !replays_source(context.node);
}

ScriptRun::~ScriptRun() {
  if (told_busy_) tell_script_ended(context_.node);
}

std::string_view ScriptRun::refusal() const {
  if (flags_.no_cluster() && context_.node.shard_status().checks_slots) {
    return "ERR Can not run script on cluster, 'no-cluster' flag is set.";
  }
  if (!flags_.declared || flags_.no_writes()) return {};
  if (read_only_) return "ERR Can not execute a script with write flag using *_ro command.";
  return lacks_memory_ ? memory_refusal(context_) : write_refusal(context_.node, context_.session);
}

void ScriptRun::begin() {
  Session& session = context_.session;
  // Commands write their replies to the session's output, where the script reads them.
  replies_begin_ = session.output.buffer().size();
  Monitors& monitors = context_.node.monitors();
  if (monitors.shows(session)) monitors.feed(session, context_.arguments);
  session.inside.script = true;  // MONITOR shows what follows as coming from Lua
}

void ScriptRun::end() {
  Session& session = context_.session;
  session.output.buffer().resize(replies_begin_);
  session.inside.script = false;
  session.database = client_database_;
}

const Command* ScriptRun::find(resp::Arguments arguments) const {
  const CommandNames& names = command_names_of(context_.node.options().values(), context_.session);
  const Command* command = context_.node.commands().find(table_name(names, arguments[0]));
  if (command == nullptr || command->subcommands.empty() || arguments.size() < 2) return command;
  return find_subcommand(*command, arguments[1]);
}

bool ScriptRun::allows(const Command& command, resp::Arguments arguments) const {
  std::vector<std::string_view> words(arguments.begin(), arguments.end());
  words.resize(std::max(words.size(), static_cast<size_t>(std::abs(command.arity))));
  words[0] = command.name.substr(0, command.name.find('|'));  // it may have been renamed
  return !find_denial(context_.node, context_.session, command, words);
}

std::string ScriptRun::refusal_of(const Command* command, resp::Arguments arguments) const {
  if (command == nullptr) return "ERR Unknown Redis command called from script";
  if (!arity_fits(*command, arguments.size()) || command->handler == nullptr) {
    return "ERR Wrong number of args calling Redis command from script";
  }
  if (command->flags & (kNoScript | kNoMulti | kOfMembers))
    return "ERR This Redis command is not allowed from script";
  std::string missing = check_rights(context_.node, context_.session, *command, arguments);
  if (!missing.empty() || !(command->flags & (kWrite | kMayReplicate))) return missing;
  return std::string(refusal_of_write(*command));
}

std::string_view ScriptRun::refusal_of_write(const Command& command) const {
  if (read_only_) return "ERR Write commands are not allowed from read-only scripts.";
  if (lacks_memory_ && (command.flags & kDenyOom)) return memory_refusal(context_);
  return write_refusal(context_.node, context_.session);
}

std::string_view ScriptRun::call(resp::Arguments arguments) {
  Node& node = context_.node;
  Session& session = context_.session;
  std::string& output = session.output.buffer();
  output.resize(replies_begin_);
  const auto reply = [&] { return std::string_view(output).substr(replies_begin_); };
  const Command* command = find(arguments);
  if (const std::string error = refusal_of(command, arguments); !error.empty()) {
    session.writer().error(error);
    account_for_refusal(node.statistics(), session, command, reply());
    return reply();
  }
  // Handlers and MONITOR see the name in the table. find() has failed if there is none.
  std::vector<std::string_view> copy;
  std::ignore =
      use_table_names(command_names_of(node.options().values(), session), arguments, copy);
  if (!node.log().leading() && !session.inside.transaction) {
    needs_leader_ =
        node.cluster_interface().routing().needs_leader(session.database, *command, arguments);
    if (needs_leader_) return {};
  }
  if (command->flags & kWrite) lacks_memory_ = false;
  // The session keeps its own protocol: pushes for the client may be made meanwhile.
  CommandContext inner{node, context_.keys, session, *command, arguments, {output, protocol_}};
  node.dispatch().call_inside(inner);
  // In a replay commands take no time, so may_continue() would measure far too late.
  if (node.clock().replays() && !stopped() && exceeds_memory_limit()) {
    context_.keys.refuse(kScriptMemoryError);
  }
  return reply();
}

bool ScriptRun::stopped() const { return needs_leader_ || context_.keys.refused(); }

// The stopwatch is first read here, not in begin(): most scripts end before this is called.
int64_t ScriptRun::elapsed_ms() {
  Host& host = context_.node.host();
  const int64_t now_us = host.stopwatch_us();
  if (!usage_.stopwatch_begin_us)
    usage_.stopwatch_begin_us = now_us - (host.monotonic_us() - usage_.begin_us);
  return (now_us - *usage_.stopwatch_begin_us) / 1000;
}

// A loop of small commands can pile up far more than its record shows: each change keeps the old
// value for an undo, and messages wait for the end. Only the allocator sees all of that.
bool ScriptRun::has_allocated_too_much(int64_t now_ms) {
  constexpr int64_t kMeasureIntervalMs = 50;
  if (now_ms < usage_.measured_ms + kMeasureIntervalMs) return false;
  usage_.measured_ms = now_ms;
  return exceeds_memory_limit();
}

bool ScriptRun::exceeds_memory_limit() {
  const uint64_t allocated = context_.node.host().process_figures().allocated_bytes;
  usage_.least_allocated = std::min(usage_.least_allocated, allocated);
  const Options& options = context_.node.options().values();
  return allocated - usage_.least_allocated >
         options.script_memory_limit + options.max_record_bytes;
}

void ScriptRun::become_busy() {
  Node& node = context_.node;
  node.host().log(LogLevel::kWarning, base::concat("a script keeps this node busy: ", name_,
                                                   "; SCRIPT KILL or FUNCTION KILL ends it"));
  // While the script runs this node learns of no changes, so the clients' caches may go stale. That
  // holds for a leader too: it may be replaced without noticing.
  if (!node.cluster_status().only_voter) node.tracking().invalidate_all();
}

bool ScriptRun::may_continue() {
  constexpr int64_t kServeIntervalMs = 2;
  const Options& options = context_.node.options().values();
  Host& host = context_.node.host();
  const int64_t now_ms = elapsed_ms();
  const auto passed = [now_ms](int64_t limit_ms) { return limit_ms != 0 && now_ms >= limit_ms; };
  if (passed(options.script_time_limit_ms) && !replays_source(context_.node)) {
    host.log(LogLevel::kWarning,
             base::concat("a script was ended by script-time-limit-ms: ", name_));
    context_.keys.refuse("ERR the script ran for longer than script-time-limit-ms");
  } else if (has_allocated_too_much(now_ms)) {
    context_.keys.refuse(kScriptMemoryError);
  } else if (passed(options.busy_reply_threshold_ms) &&
             now_ms >= usage_.served_ms + kServeIntervalMs) {
    if (usage_.served_ms == 0) become_busy();
    if (!std::exchange(told_busy_, true)) {
      tell_script_busy(context_, is_function());
    }
    host.serve_while_busy(context_.session);
    usage_.served_ms = elapsed_ms();
  }
  context_.keys.check_heap();
  // Otherwise the script's next command would be charged with the time spent in Lua.
  context_.node.clock().command_ended(host.monotonic_us());
  return !stopped();
}

}  // namespace kvorum::server
