#include "server/engine/replayed_command.h"

#include <algorithm>
#include <array>

#include "server/engine/node.h"
#include "server/engine/session/script_interface.h"

namespace kvorum::server {

bool may_be_replayed(const Command& command) {
  using namespace command_flag;
  constexpr std::array<std::string_view, 5> kOtherGroups = {"cluster", "connection", "pubsub",
                                                            "server", "transactions"};
  // Old scripts may call those that change nothing.
  constexpr std::array<std::string_view, 13> kAlso = {
      "dbsize",  "echo",           "exec",   "flushall", "flushdb", "multi", "ping",
      "publish", "restore-asking", "select", "spublish", "swapdb",  "time"};
  if ((command.flags & (kWaitsForFollowers | kAllowBusy)) == 0 &&
      std::ranges::find(kOtherGroups, command.group) == kOtherGroups.end()) {
    return true;
  }
  return std::ranges::find(kAlso, command.name) != kAlso.end();
}

std::string_view run_replayed(Node& node, Session& session, const Command& command,
                              resp::Arguments arguments) {
  session.output.drop_unsealed();
  if (&command != session.activity.last_command) {
    session.activity.last_command = &command;
    session.activity.last_statistics = &node.statistics().commands[&command];
  }
  if (command.group == "scripting") node.scripts().tick();
  if ((command.flags & command_flag::kScript) != 0) node.scripts().prepare(command, arguments[1]);
  KeyAccess& keys = node.keys();
  keys.command_begins(session);
  CommandContext context{node, keys, session, command, arguments, session.writer()};
  node.dispatch().call(context);
  keys.command_ended();
  const std::string_view reply = session.output.unsealed();
  return reply.starts_with('-') ? reply.substr(1, reply.find('\r') - 1) : std::string_view();
}

}  // namespace kvorum::server
