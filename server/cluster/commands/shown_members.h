// How SENTINEL and CLUSTER show the members to clients that look for a master. Belongs to the loop.
#pragma once

#include <string>
#include <string_view>

#include "server/engine/options/cluster_options.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class ClusterView;
class Node;
class Session;

// 40 hexadecimal digits, the same at every node and after a restart. REQUIRES: the node is loaded.
std::string member_name(const Node& node, storage::NodeId id);
// For a member of the cluster with this replication id.
std::string member_name(const std::string& replication_id, storage::NodeId id);

// The name under which SENTINEL knows the leader; empty: there is none.
std::string_view sentinel_name(const Options& options);

// The leader, if it is this node or this node is connected to it. Otherwise 0: clients must not be
// sent to a leader that may be dead or deposed.
storage::NodeId leader_for_clients(const ClusterView& cluster);

// Whether the member is up, as far as this node can tell. REQUIRES: the node is loaded.
bool member_is_up(Node& node, storage::NodeId id);

// The address to give the client for a member whose address in the membership is `recorded`. That
// is empty for a standalone node, which returns the address that the client has connected to.
HostAndPort address_for_client(Node& node, const Session& session, std::string_view recorded);

}  // namespace kvorum::server
