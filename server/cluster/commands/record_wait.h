// Lets a command wait at the leader until something is true of its session's last write.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>

#include "server/engine/session/command.h"
#include "storage/disk/types.h"

namespace kvorum::server {

// Whether the command's wait is over, and how it answers, for everything up to a record. If that
// record was lost with its leader, the answer is for the largest lsn, which nobody has.
struct RecordQuestion {
  std::function<bool(storage::Lsn lsn)> reached;
  std::function<void(Session& session, storage::Lsn lsn)> answer;
};

// Answers at once or blocks; a timeout of 0 is none. When this node is not the leader any more, the
// next one is asked, as soon as it is certain that it has what the session wrote.
void wait_until_reached(CommandContext& context, int64_t timeout_ms,
                        const RecordQuestion& question);

}  // namespace kvorum::server
