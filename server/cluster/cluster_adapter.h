// The cluster, as the engine asks for it (cluster_interface.h). Belongs to the loop.
#pragma once

#include <memory>

#include "server/engine/interfaces/cluster_interface.h"

namespace kvorum::server {

class Node;

// For NodeParts.
std::unique_ptr<ClusterInterface> make_cluster(Node& node);

}  // namespace kvorum::server
