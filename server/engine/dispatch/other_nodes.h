// Which commands concern other nodes although they touch no key. A node runs them only when it is
// in touch with the leader: docs/internals/ordering.md, Commands about other nodes.
#pragma once

#include "resp/parser.h"
#include "server/engine/command/command.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class Node;

// Each such command has one of these flags.
inline constexpr uint64_t kMayConcernOtherNodes =
    command_flag::kPubSub | command_flag::kAdmin | command_flag::kExec;

// In all of these, EXEC counts as the commands that it runs.

// SUBSCRIBE, PSUBSCRIBE or SSUBSCRIBE.
bool subscribes(const Session& session, const Command& command);
// The same, unless it names only Sentinel's channels.
bool subscribes_to_other_nodes(const Session& session, const Command& command,
                               resp::Arguments arguments);
// Its kind is subscription, count or fence, so even a leader may have to wait before it runs.
bool is_placed_among_nodes(const Session& session, const Command& command);
// A subscription, outside a transaction, that names only Sentinel's channels.
bool only_listens_to_sentinel(const Session& session, const Command& command,
                              resp::Arguments arguments);
// PUBSUB, unless each node counts only its own subscribers, as in a Redis Cluster.
bool counts_at_other_nodes(const Node& node, const Session& session, const Command& command);
// A pause, the end of one, or a CLIENT KILL or UNBLOCK with the id of another node's client.
bool acts_at_other_nodes(Node& node, const Session& session, const Command& command,
                         resp::Arguments arguments);

}  // namespace kvorum::server
