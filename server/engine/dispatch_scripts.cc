// What Dispatch does for scripts: it decides whether they are reads, and answers other clients
// while one is busy.
#include <string>
#include <vector>

#include "base/text.h"
#include "server/engine/arguments.h"
#include "server/engine/call_accounting.h"
#include "server/engine/dispatch.h"
#include "server/engine/node.h"
#include "server/engine/request_ids.h"
#include "server/engine/session/command_traits.h"
#include "server/engine/session/script_interface.h"
#include "server/engine/shared_options.h"

namespace kvorum::server {

namespace {

// Whether SHUTDOWN with these options will stop the node without a snapshot.
bool is_valid_nosave(resp::Arguments options) {
  bool no_save = false;
  for (const std::string_view word : options) {
    if (is_word(word, "nosave")) {
      no_save = true;
    } else if (!is_word(word, "now") && !is_word(word, "force")) {
      return false;
    }
  }
  return no_save;
}

}  // namespace

const Command& Dispatch::row_of_script(const Command& command, std::string_view script) const {
  const bool only_reads = node_.scripts().prepare(command, script);
  if (!only_reads || !(command.flags & command_flag::kWrite)) return command;
  return *find(base::concat(command.name, "_ro"));
}

const Command& Dispatch::prepare_scripts(Session& session, const Command& command,
                                         resp::Arguments arguments) const {
  using namespace command_flag;
  if (!session.authenticated || !node_.loaded()) return command;
  if (session.in_transaction && !(command.flags & kExec)) return command;
  if (command.flags & kSetsOptions) return node_.shared_options().row_for(session, arguments);
  if (command.flags & kScript) return row_of_script(command, arguments[1]);
  if (command.flags & kGivesRequestId) {  // a write in any case
    const Invocation inner = without_request_id(node_, session, {command, arguments});
    if (inner.command.flags & kScript) node_.scripts().prepare(inner.command, inner.arguments[1]);
    return command;
  }
  // EXEC. A script that follows a write keeps its writing form: the transaction writes anyway, and
  // the earlier write may have replaced the function. A forwarded transaction that publishes counts
  // as a write too: the follower may not know that its script only reads, and would send it again
  // unless a record names it.
  bool written = session.remote != nullptr && any_queued_has(session, kPubSub);
  for (QueuedCommand& queued : session.queued) {
    if (queued.command->flags & kScript) {
      const Command& named = *find(queued.arguments[0]);
      const Command& row = row_of_script(named, queued.arguments[1]);
      queued.command = written ? &named : &row;
    }
    if (queued.command->flags & kSetsOptions) {
      const std::vector<std::string_view> words(queued.arguments.begin(), queued.arguments.end());
      queued.command = &node_.shared_options().row_for(session, words);
    }
    written |= (queued.command->flags & kWrite) != 0;
  }
  return command;
}

// The script's record is open, and KeyAccess and the clock belong to it. So this does not use
// run().
Execution Dispatch::execute_while_busy(Session& session, resp::Arguments arguments) {
  using namespace command_flag;
  if (session.forwarded != 0) return Execution::kComeAgain;  // replies keep their order
  std::string error;
  const Command* command = resolve(session, arguments, error);
  if (error.empty()) find_refusal(session, *command, arguments, error);
  if (error.empty()) {
    if (command->flags & (kFromPeers | kWatches)) return Execution::kComeAgain;
    const bool shuts_down = (command->flags & kWhileStopping) != 0;
    if (shuts_down && is_valid_nosave(arguments.subspan(1))) {
      node_.scripts().kill();
      return Execution::kComeAgain;
    }
    if (shuts_down || !(command->flags & kAllowBusy)) error = node_.scripts().busy_error();
  }
  session.read_wait.reset();
  if (!error.empty()) {
    refuse(session, command, error);
  } else if (session.in_transaction && !runs_inside_multi(*command)) {
    queue_in_transaction(session, *command, arguments);
  } else {
    CommandContext context{node_, node_.keys(), session, *command, arguments, session.writer()};
    command->handler(context);
    account_for_call(context, 0, session.output.unsealed());
    session.apply_reply_mode();
    node_.gates().seal_now(session);
  }
  return Execution::kDone;
}

void Dispatch::refuse_while_busy(Session& session) {
  refuse(session, nullptr, node_.scripts().busy_error());
}

}  // namespace kvorum::server
