// Holds a search among several shards back until their parts have come. So its handler finds the
// index as they had it, and a change of leader only moves a command that has not run. Belongs to
// the loop.
#pragma once

#include "server/engine/node.h"
#include "server/engine/search/index_upkeep.h"
#include "server/engine/search/shard_parts.h"

namespace kvorum::server {

// True if the session's search commands are for all shards, and there are several.
[[nodiscard]] inline bool merges_parts(Node& node, const Session& session) {
  return node.shard_status().checks_slots && session.proxy.part == nullptr &&
         !node.clock().replays();
}

// If it is false, ReadState::parts is complete, or is null because the handler will refuse the
// command. REQUIRES: merges_parts(), and reads_index().
[[nodiscard]] bool must_wait_for_parts(Node& node, Session& session, resp::Arguments arguments,
                                       IndexUpkeep::MayRead may_read);

}  // namespace kvorum::server
