// Reads and changes a shard's settings in the parts of the node that hold them. Belongs to the
// loop.
#pragma once

#include <memory>

#include "server/shards/state/shard_settings.h"

namespace kvorum::server {

class Node;

[[nodiscard]] std::shared_ptr<OwnSettings> settings_of_node(Node& node);

}  // namespace kvorum::server
