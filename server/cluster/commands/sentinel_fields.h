// The maps in which a Sentinel describes a master, a replica or another Sentinel, with the same
// fields in the same order. Belongs to the loop.
#pragma once

#include "replication/membership.h"
#include "server/engine/options/cluster_options.h"

namespace kvorum::server {

class Node;
class Session;

// Whether SENTINEL names a master: the leader, or while the cluster follows a source, that source.
[[nodiscard]] bool names_sentinel_master(Node& node);
// REQUIRES: names_sentinel_master().
[[nodiscard]] HostAndPort sentinel_master_address(Node& node, const Session& session);

// Each writes one map to the session's output. REQUIRES: the node is loaded and a member; for the
// first two, names_sentinel_master().
void write_sentinel_master(Node& node, Session& session);
void write_sentinel_replica(Node& node, Session& session, const replication::Member& member);
void write_sentinel_peer(Node& node, Session& session, const replication::Member& member);

}  // namespace kvorum::server
