// Compares the search indexes that a node has kept up with indexes that are built anew from its
// keys.
#pragma once

#include <string>

namespace kvorum::server {
class Node;
}

namespace kvorum::simulation {

// The first difference; empty if there is none. Brings the node's indexes up to date, as a query
// does.
std::string difference_in_indexes(server::Node& node);

}  // namespace kvorum::simulation
