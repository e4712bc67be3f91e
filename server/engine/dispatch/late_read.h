// For a read that shows the data of the moment when it ran, but needs longer to make its reply. The
// reply also waits for that moment's gate. Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>

#include "server/engine/command/command.h"

namespace kvorum::server {

struct LateRead {
  std::function<bool()> is_ready;              // asked at each tick
  std::function<void(CommandContext&)> reply;  // not called if the read is given up
  std::function<int64_t()> later_us;           // its work since the handler returned
};

// False in a script, transaction or replay, and if dispatch will replace the reply.
[[nodiscard]] bool may_answer_late(const CommandContext& context);
// Blocks the session. If this node stops leading before the gate opens, the next leader runs the
// command again. The statistics get the command when the wait ends. REQUIRES: may_answer_late().
void answer_late(CommandContext& context, LateRead read);

}  // namespace kvorum::server
