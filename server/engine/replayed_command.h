// Runs commands that another server has run before: from an append-only file, or from a source. No
// right is asked for, and nothing waits. Belongs to the loop.
#pragma once

#include <string_view>

#include "server/engine/session/command.h"

namespace kvorum::server {

// It is about data, and not about this server.
[[nodiscard]] bool may_be_replayed(const Command& command);

// Adds its changes to the open record. Returns its error, valid until the session's next command;
// empty: none. It may also have met a limit: see KeyAccess::refused().
// REQUIRES: TurnClock::replays(); the session is inside a transaction.
[[nodiscard]] std::string_view run_replayed(Node& node, Session& session, const Command& command,
                                            resp::Arguments arguments);

}  // namespace kvorum::server
