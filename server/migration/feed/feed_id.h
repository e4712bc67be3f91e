// The replication ids that replicas get: 16 digits for the cluster, 8 for a hash of the node's id,
// port and directory, and 16 random ones. Belongs to the loop.
#pragma once

#include <string>
#include <string_view>

#include "server/engine/node.h"

namespace kvorum::server {

[[nodiscard]] std::string new_feed_id(Node& node);
// The prefix of all ids of this cluster.
[[nodiscard]] std::string own_feed_prefix(Node& node);
[[nodiscard]] bool is_own_feed_id(Node& node, std::string_view id);
// True if another cluster issued the id, at a node with this node's id, port and directory. This
// node has then most likely lost the data that the replica has.
[[nodiscard]] bool is_predecessors_feed_id(Node& node, std::string_view id);

// Sent to a source as a capability, which Redis ignores. A node that gets its own mark knows that
// its cluster is about to follow itself.
[[nodiscard]] std::string own_cluster_mark(Node& node);

}  // namespace kvorum::server
