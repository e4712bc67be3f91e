// What the reply of the command that has just run has to wait for (reply_gates.h). nullopt: for
// nothing. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>

#include "replication/membership.h"
#include "server/engine/session/output_queue.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class Node;
class Session;
struct ClusterStatus;

// The session's own, or the cluster's.
replication::WriteQuorum write_quorum_of(const ClusterStatus& cluster, const Session& session);

// Makes the gate of a write wait for the session's write quorum, not only for the commit.
void wait_for_voters(Node& node, const Session& session, Gate& gate);

// The reply to a retry waits for the commit of `record`, and for the write quorum of the retry's
// connection if that is more than half of the voters.
std::optional<Gate> retry_gate(Node& node, const Session& session, storage::Position record);

// What a read's reply waits for at the leader: that the records it shows are committed, and that
// this node was certainly the leader when it read. A follower only shows what is committed.
std::optional<Gate> read_gate(Node& node, const Session& session, int64_t begin_us);

// The earliest position that has everything that the last command has shown.
storage::Position position_shown(Node& node);

}  // namespace kvorum::server
