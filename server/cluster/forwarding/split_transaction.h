// A forwarded transaction may hold commands about the client's connection or its node, such as
// CLIENT SETNAME or INFO. They stay at that node, run when the leader has executed the
// rest, and their replies are put into the array of EXEC. Belongs to the loop.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include "server/engine/command/command.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

// True for a command about the connection or the node, which the leader would answer wrongly.
bool belongs_to_own_node(const Command& command);
// True for a command that the leader cannot execute at all, as it lacks the client's connection.
bool needs_own_connection(const Command& command);
// True if the commands that belong to this node can be taken out of the session's transaction. Not
// with a request id or CLIENT ROLLBACK ON, where all commands stand or fall together, nor with
// HELLO, which changes how the later ones answer. Nor with SUBSCRIBE, which would miss messages
// that the transaction causes, nor for a reconfiguration, which the leader refuses as a whole.
bool may_split(const Session& session);
// The command that keeps the session's transaction from being forwarded; null: there is none.
const Command* obstacle_to_forwarding(const Session& session);

struct KeptCommand {
  size_t place = 0;  // in the transaction
  QueuedCommand queued;
};
// Removes the commands that belong to this node from session.multi.queued, and returns them.
std::vector<KeptCommand> split_transaction(Session& session);
// Runs `kept`, and appends EXEC's whole reply to the session's output without sealing it. `reply`:
// the leader's array for the other commands. REQUIRES: no command is running.
void complete_transaction(Node& node, Session& session, const std::vector<KeptCommand>& kept,
                          std::string_view reply);

}  // namespace kvorum::server
