// Runs commands that another server has run before: from an append-only file, or from a source. No
// right is asked for, and nothing waits. Belongs to the loop.
#pragma once

#include <cstdint>
#include <string_view>

#include "server/engine/session/command.h"

namespace kvorum::server {

// It is about data, and not about this server.
[[nodiscard]] bool may_be_replayed(const Command& command);

// The running command is a source's. That server has accepted it, so no limit for clients applies.
// It sends some commands as its clients have sent them, though their result depends on its version
// or its memory. A handler then has to find the same result, or answer with an error, which stops
// the move.
[[nodiscard]] bool replays_source(Node& node);
// The longest string that the running command may build.
[[nodiscard]] uint64_t longest_string(Node& node);

// Adds its changes to the open record. Returns its error, valid until the session's next command;
// empty: none. It may also have met a limit: see KeyAccess::refused().
// REQUIRES: TurnClock::replays(); the session is inside a transaction.
[[nodiscard]] std::string_view run_replayed(Node& node, Session& session, const Command& command,
                                            resp::Arguments arguments);

// `server`: as RdbFacts has it. Adds it to the open record, if the cluster's version allows.
void save_source_server(Node& node, std::string_view server);
// Whether the command is of a source that is known to be older than this Redis: 70'200 for 7.2.0.
// Every Valkey counts as the Redis that it has come from.
[[nodiscard]] bool replays_source_before(Node& node, int version);

}  // namespace kvorum::server
