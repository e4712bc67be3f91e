// What subscriptions, counts, pauses and kills wait for before they run: the proof that this node
// is in touch with the cluster. docs/internals/ordering.md, Commands about other nodes. Belongs to
// the loop.
#pragma once

#include "server/cluster/forwarding/route.h"

namespace kvorum::server {

// kHere: the command need not wait any more, or is of another kind. Else kLater or kLeaderless.
Route route_among_nodes(Node& node, Session& session, const Command& command,
                        resp::Arguments arguments);

}  // namespace kvorum::server
