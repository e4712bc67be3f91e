// The maps in which a Sentinel describes a master, a replica or another Sentinel, with the same
// fields in the same order. Belongs to the loop.
#pragma once

#include "replication/membership.h"

namespace kvorum::server {

class Node;
class Session;

// Each writes one map to the session's output. REQUIRES: the node is loaded and a member; for the
// first two, leader_for_clients() is not 0.
void write_sentinel_master(Node& node, Session& session);
void write_sentinel_replica(Node& node, Session& session, const replication::Member& member);
void write_sentinel_peer(Node& node, Session& session, const replication::Member& member);

}  // namespace kvorum::server
