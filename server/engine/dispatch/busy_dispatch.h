// Answers other clients while a script runs (Host::serve_while_busy). The script's record is open,
// and KeyAccess and the clock belong to it, so nothing here goes the usual way of a command.
// Belongs to the loop.
#pragma once

#include "resp/parser.h"
#include "server/engine/dispatch/dispatch.h"

namespace kvorum::server {

// Like Dispatch::execute(), but most commands get -BUSY. kComeAgain: the command has to wait for
// the end of the script; the session stays open.
Execution execute_while_busy(Node& node, Session& session, resp::Arguments arguments);
// Answers -BUSY to a command that execute_while_busy() has postponed and that will not be retried.
void refuse_while_busy(Node& node, Session& session);

}  // namespace kvorum::server
