// A cluster's first login comes from its nodes' files. The leader writes it to the log, and a node
// whose files lack it must not serve clients meanwhile. Belongs to the loop.
#pragma once

#include <functional>

#include "server/cluster/settings/peer_files.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

class Node;

// What FileEdits has found out so far.
struct FileReading {
  // Nothing is noted of the files, so this directory may never have known the cluster's login.
  bool is_new_directory = false;
  bool password_is_edited = false;  // and the cluster has not applied that yet
  std::function<bool()> knows_other_files;
};

// The files of a new node are no edit, but a cluster without a login takes one from any member.
// At the leader, if the log has no password yet: writes the one that most voters have.
// REQUIRES: this node has caught up with the leader.
void bring_first_password(Node& node, const ClusterView& cluster, const PeerFiles& peers,
                          const FileReading& reading);

// True if this follower has to report its users. The leader writes its own by itself.
// REQUIRES: this node has caught up with the leader.
[[nodiscard]] bool must_report_first_users(Node& node, const ClusterView& cluster);

// Tells the node's access control once the node knows the cluster's login.
void notice_cluster_login(Node& node, const ClusterView& cluster, const PeerFiles& peers,
                          const FileReading& reading);

}  // namespace kvorum::server
