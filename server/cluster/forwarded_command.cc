#include "server/cluster/forwarded_command.h"

#include <string_view>
#include <vector>

#include "base/long_work.h"
#include "server/engine/command.h"
#include "server/engine/command_traits.h"
#include "server/engine/node.h"
#include "server/engine/session.h"

namespace kvorum::server {

namespace {

// Null if this version does not have it.
const Command* command_of(Node& node, const std::vector<std::string>& arguments) {
  const Command* command = arguments.empty() ? nullptr : node.dispatch().find(arguments[0]);
  if (command == nullptr || command->subcommands.empty()) return command;
  return arguments.size() < 2 ? nullptr : find_subcommand(*command, arguments[1]);
}

void queue(Node& node, Session& session, const peer::Forward& forward) {
  session.in_transaction = true;
  base::LongLoop loop;
  for (const std::vector<std::string>& arguments : forward.commands) {
    const Command* command = command_of(node, arguments);
    if (command == nullptr || command->handler == nullptr ||
        !arity_fits(*command, arguments.size()) ||
        (session.remote != nullptr && needs_own_connection(*command))) {  // from an older build
      session.transaction_broken = true;
      continue;
    }
    session.queued.push_back({command, {}});
    std::vector<std::string>& copies = session.queued.back().arguments;
    copies.reserve(arguments.size());
    for (const std::string& argument : arguments) {
      copies.push_back(base::copy_of_long(argument));
      loop.step_over(argument.size());
    }
  }
}

}  // namespace

bool needs_own_connection(const Command& command) {
  using namespace command_flag;
  const bool subscribes = ((command.flags & kPubSub) && (command.flags & kWhileSubscribed)) ||
                          command.name == "monitor";
  // AUTH, HELLO and CLIENT, but for its subcommands that are about other clients.
  return subscribes ||
         (command.group == "connection" && (command.flags & (kNoScript | kAdmin)) == kNoScript);
}

Execution execute_forwarded(Node& node, Session& session, const peer::Forward& forward) {
  if (forward.transaction) {
    queue(node, session, forward);
    static constexpr std::string_view kExec[] = {"exec"};
    const Execution execution = node.execute(session, kExec);
    if (execution == Execution::kComeAgain) {
      session.in_transaction = session.transaction_broken = false;
      session.queued.clear();
    }
    return execution;
  }
  if (forward.commands.size() != 1 || forward.commands[0].empty()) {
    session.writer().error("ERR a forwarded command without arguments");
    node.gates().seal_now(session);
    return Execution::kDone;
  }
  const std::vector<std::string_view> arguments(forward.commands[0].begin(),
                                                forward.commands[0].end());
  const Execution execution = node.execute(session, arguments);
  if (forward.waited_us != 0)
    node.waits().backdate(session, static_cast<int64_t>(forward.waited_us));
  return execution;
}

}  // namespace kvorum::server
