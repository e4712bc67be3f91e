// A forwarded transaction may hold commands about the client's connection or its node, such as
// CLIENT SETNAME or INFO. They stay at that node, run when the leader has executed the
// rest, and their replies are put into the array of EXEC. Belongs to the loop.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "server/engine/session/command.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

// It is about the connection or the node, so the leader's answer would be the wrong one.
bool belongs_to_own_node(const Command& command);
// Of those, the ones that the leader cannot execute at all, as it does not have the connection.
bool needs_own_connection(const Command& command);
// True if the commands that belong to this node can be taken out of the session's transaction. Not
// with a request id or CLIENT ROLLBACK ON, where all commands stand or fall together, nor with
// HELLO, which changes how the later ones answer. Nor with SUBSCRIBE, which would miss messages
// that the transaction causes.
bool may_split(const Session& session);
// The command that keeps the session's transaction from being forwarded; null: there is none.
const Command* obstacle_to_forwarding(const Session& session);

struct KeptCommand {
  size_t place = 0;  // in the transaction
  QueuedCommand queued;
};
// Takes them out of session.multi.queued.
std::vector<KeptCommand> split_transaction(Session& session);
// Runs them, and appends the whole reply to the session's output, unsealed. `reply`: the leader's
// array for the other commands. REQUIRES: no command is running.
void complete_transaction(Node& node, Session& session, const std::vector<KeptCommand>& kept,
                          std::string_view reply);

}  // namespace kvorum::server
