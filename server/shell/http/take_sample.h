// The list of the node's metrics; docs/reference/metrics.md has them too. Belongs to the loop.
#pragma once

#include "server/shell/http/failure_watch.h"
#include "server/shell/http/sample.h"

namespace kvorum::server {

class Node;
class NodeWatch;

// May be called between any two commands, and while the node loads. Costs about as much as INFO.
Sample take_sample(Node& node, const NodeWatch& watch, const FailureWatch::Findings& found);

}  // namespace kvorum::server
