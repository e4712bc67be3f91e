// CHANGES shows only committed records. A reply that says where the log ends must still cover every
// answered write, so the command waits before it runs. A follower does that in route.cc. Belongs to
// the loop.
#pragma once

#include "server/engine/command/command.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

// True for CHANGES, unless it goes on from a position with BLOCK: that waits for the next change
// anyway.
[[nodiscard]] bool reads_newest_changes(const Command& command, resp::Arguments arguments);

// At a leader, such a command waits until the leadership is confirmed, and until the writes that
// were answered ahead of their commit are committed.
[[nodiscard]] Placement place_by_answered_writes(Node& node, Session& session,
                                                 const Command& command, resp::Arguments arguments);

}  // namespace kvorum::server
