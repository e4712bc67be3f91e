// Blocks a command such as WAIT at the leader until the session's last write meets a condition.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>

#include "server/engine/command/command.h"
#include "storage/disk/types.h"

namespace kvorum::server {

// The condition and the reply, both for the log up to `lsn`. If the write was lost in a failover,
// `answer` gets Lsn::max(), which no node has.
struct RecordQuestion {
  std::function<bool(storage::Lsn lsn)> reached;
  std::function<void(Session& session, storage::Lsn lsn)> answer;
};

// Replies at once or blocks the client; a timeout of 0 means no limit. If this node loses
// leadership, the command moves to the next leader once that is known to have the session's write.
void wait_until_reached(CommandContext& context, int64_t timeout_ms,
                        const RecordQuestion& question);

}  // namespace kvorum::server
