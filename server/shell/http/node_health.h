// Whether a node can serve clients, and what an operator should know. Belongs to the loop.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "server/engine/host/host.h"
#include "server/shell/http/failure_watch.h"
#include "server/shell/http/sample.h"

namespace kvorum::server {

class Node;
class NodeWatch;

// Returns a static string; empty if the node is ready. A ready voter has caught up and counts in
// the quorum, so a rolling upgrade may go on to the next node. Cheap.
std::string_view why_not_ready(Node& node, const FailureWatch::Findings& found);

// For how long the keyspace may have lacked committed writes. nullopt: it has not caught up since
// the start.
std::optional<int64_t> staleness_us(Node& node);

// Whether data arrives from the source, the external server that the cluster replicates from.
// nullopt: there is no source, or this node is not the leader.
std::optional<bool> source_link_is_up(Node& node);

// Returns every alarm, raised or not. `members`: as this node sees them.
std::vector<AlarmSample> alarms_of(Node& node, const TlsFigures& tls, const NodeWatch& watch,
                                   const FailureWatch::Findings& found,
                                   const std::vector<MemberSample>& members);

}  // namespace kvorum::server
