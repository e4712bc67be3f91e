// What a follower does with its clients' commands while a script keeps the leader busy
// (requests/busy_nodes.h). Belongs to the loop.
#pragma once

#include <optional>

#include "server/cluster/wire/peer_message.h"
#include "server/engine/interfaces/cluster_interface.h"

namespace kvorum::server {

class Forwarder;
class Node;

// Refuses a command with -BUSY if it needs the leader. nullopt: route the command as usual.
// `script`: the leader's report of what it is running.
std::optional<Placement> place_while_leader_is_busy(Node& node, Forwarder& forwarder,
                                                    const peer::Busy& script, Session& session,
                                                    const Command& command,
                                                    resp::Arguments arguments);

}  // namespace kvorum::server
