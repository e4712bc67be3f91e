// The reply of a SHARD command that waits for other shards. Belongs to the loop.
#pragma once

#include <memory>

#include "server/engine/command/command.h"
#include "server/shards/leader/shard_outcome.h"

namespace kvorum::server {

// Blocks the client until then. Without `has_rows`, a success is answered with OK.
void reply_when_ended(CommandContext& context, std::shared_ptr<const ShardOutcome> outcome,
                      bool has_rows);

}  // namespace kvorum::server
