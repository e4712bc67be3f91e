// The leader puts into the log what a node has found changed in its files. The same edit usually
// comes from every node, one after the other, and only the first counts: a node that restarts late
// must not undo what was set since. Belongs to the loop.
#pragma once

#include <functional>
#include <optional>

#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class Node;

// Appends it to the log.
using ProposeMembership = std::function<void(const replication::Membership&)>;

// nullopt: not now, or not all of it; the node asks again.
[[nodiscard]] std::optional<peer::Edited> apply_edits(Node& node, const ClusterView& cluster,
                                                      const ProposeMembership& propose,
                                                      storage::NodeId from,
                                                      const peer::Edits& edits);

}  // namespace kvorum::server
