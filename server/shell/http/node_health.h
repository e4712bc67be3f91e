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

// A constant that says why not; empty: it is ready. A ready voter has caught up and counts in the
// quorum, so a rolling upgrade may go on to the next node. Cheap.
std::string_view why_not_ready(Node& node, const FailureWatch::Findings& found);

// For how long the keyspace may have lacked committed writes. nullopt: it has not caught up since
// the start.
std::optional<int64_t> staleness_us(Node& node);

// Whether the source's copy or its commands arrive. nullopt: this node is not the leader of a
// cluster that follows a source.
std::optional<bool> source_link_is_up(Node& node);

// All that there are, raised or not. `members`: as this node sees them.
std::vector<AlarmSample> alarms_of(Node& node, const TlsFigures& tls, const NodeWatch& watch,
                                   const FailureWatch::Findings& found,
                                   const std::vector<MemberSample>& members);

}  // namespace kvorum::server
