// How command handlers, the shell and tests get from a node to its cluster. The engine knows only
// ClusterInterface. Belongs to the loop.
#pragma once

#include "server/cluster/core/cluster.h"
#include "server/engine/interfaces/cluster_interface.h"
#include "server/engine/node.h"

namespace kvorum::server {

// The base of what make_cluster() returns (cluster_adapter.h).
class ClusterOwner : public ClusterInterface {
 public:
  Cluster& cluster() { return cluster_; }

 protected:
  explicit ClusterOwner(Node& node) : cluster_(node) {}

  Cluster cluster_;
};

// REQUIRES: the node was made with make_cluster().
inline Cluster& cluster_of(Node& node) {
  return static_cast<ClusterOwner&>(node.cluster_interface()).cluster();
}

}  // namespace kvorum::server
