// Why a command has to wait before it runs: one table of rules, of which the first that applies
// decides. Belongs to the loop.
#pragma once

#include "resp/parser.h"
#include "server/engine/command/command.h"

namespace kvorum::server {

// True: the command has to be tried again later.
[[nodiscard]] bool is_held(Node& node, const Session& session, const Command& command,
                           resp::Arguments arguments);

}  // namespace kvorum::server
