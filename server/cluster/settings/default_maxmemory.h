// The default of maxmemory that memory-limit gives. Every node holds all data, so each uses the
// smallest that any member has: a limit that is raised node by node counts when all have it.
// Belongs to the loop.
#pragma once

#include <cstdint>

#include "server/engine/node.h"

namespace kvorum::server {

// 0 if there is no memory-limit, or maxmemory is given.
[[nodiscard]] uint64_t default_maxmemory(const OptionTable& options);
// Also puts it in force, unless the cluster has a value. Does nothing if it is 0 or unchanged.
void set_default_maxmemory(Node& node, uint64_t bytes);

}  // namespace kvorum::server
