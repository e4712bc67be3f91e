// Executes what a peer::Forward carries, in the session that stands for its client. Belongs to the
// loop.
#pragma once

#include "server/cluster/peer_message.h"
#include "server/engine/node.h"

namespace kvorum::server {

// kComeAgain: not executed, call again. REQUIRES: this node leads; the session neither waits nor is
// inside MULTI.
Execution execute_forwarded(Node& node, Session& session, const peer::Forward& forward);

// The command reads or changes the client's connection, which the leader does not have: a
// transaction with it cannot be forwarded.
bool needs_own_connection(const Command& command);

}  // namespace kvorum::server
