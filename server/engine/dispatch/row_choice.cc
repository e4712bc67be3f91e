#include "server/engine/dispatch/row_choice.h"

#include <string_view>
#include <vector>

#include "base/text.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/node.h"
#include "server/engine/shared_options.h"

namespace kvorum::server {

namespace {

const Command& row_of_script(Node& node, const Command& command, std::string_view script) {
  const bool only_reads = node.scripts().prepare(command, script);
  if (!only_reads || !(command.flags & command_flag::kWrite)) return command;
  return *node.commands().find(base::concat(command.name, "_ro"));
}

}  // namespace

const Command& choose_row(Node& node, Session& session, const Command& command,
                          resp::Arguments arguments) {
  using namespace command_flag;
  if (!node.cluster_status().serves()) return command;
  if (session.multi.open && !(command.flags & kExec)) return command;
  if (command.flags & kSetsOptions) return node.shared_options().row_for(session, arguments);
  if (command.flags & kScript) return row_of_script(node, command, arguments[1]);
  if (command.flags & kGivesRequestId) {  // a write in any case
    const Invocation inner = without_request_id(node.commands(), session, {command, arguments});
    if (inner.command.flags & kScript) node.scripts().prepare(inner.command, inner.arguments[1]);
    return command;
  }
  // EXEC. A script that follows a write keeps its writing form: the transaction writes anyway, and
  // the earlier write may have replaced the function. A forwarded transaction that publishes counts
  // as a write too: the follower may not know that its script only reads, and would send it again
  // unless a record names it.
  bool written = session.proxy.client != nullptr && any_queued_has(session, kPubSub);
  for (QueuedCommand& queued : session.multi.queued) {
    if (queued.command->flags & kScript) {
      const Command& named = *node.commands().find(queued.arguments[0]);
      const Command& row = row_of_script(node, named, queued.arguments[1]);
      queued.command = written ? &named : &row;
    }
    if (queued.command->flags & kSetsOptions) {
      const std::vector<std::string_view> words(queued.arguments.begin(), queued.arguments.end());
      queued.command = &node.shared_options().row_for(session, words);
    }
    written |= (queued.command->flags & kWrite) != 0;
  }
  return command;
}

}  // namespace kvorum::server
