// A cluster's first login comes from its nodes' files. The leader writes it to the log, and a node
// whose files lack it must not serve clients meanwhile. Belongs to the loop.
#pragma once

#include "server/cluster/settings/file_settings.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

class Node;

// True if a member in `files` has a password or users, which the log lacks and is going to get.
[[nodiscard]] bool login_is_on_its_way(Node& node, const ClusterView& cluster,
                                       const FilesOfNodes& files);

// At the leader, if the log has no password yet: writes the one that most voters have.
void write_first_password(Node& node, const ClusterView& cluster, const FilesOfNodes& files);

}  // namespace kvorum::server
