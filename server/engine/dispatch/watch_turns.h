// Clients that WATCH a key whose last change is not committed take turns. Otherwise all of them
// would read it when that commit comes, and all but one EXEC would fail. This only saves retries:
// no guarantee depends on it. Belongs to the loop.
#pragma once

#include "server/engine/command/command.h"
#include "server/engine/session/session.h"
#include "storage/disk/types.h"

namespace kvorum::server {

// True for a WATCH that has to be tried again later, as another client has the turn at a key.
bool waits_for_turn_to_watch(Node& node, Session& session, const Command& command,
                             resp::Arguments arguments);
// The session now watches keys whose newest change is in this record.
void begin_turn_to_watch(Node& node, Session& session, storage::Lsn change);
// Call it before the session's watches end, with the commands of its EXEC, if any.
void end_turn_to_watch(Node& node, const Session& session, std::span<const QueuedCommand> queued);

}  // namespace kvorum::server
