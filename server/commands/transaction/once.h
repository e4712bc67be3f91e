// ONCE, for one command and for a transaction (request_ids.h). Belongs to the loop.
#pragma once

#include <optional>
#include <span>

#include "server/engine/command/command.h"
#include "server/engine/dispatch/request_ids.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

void once_command(CommandContext& context);

// Sets `request` if the transaction has an id. False: it uses ONCE wrongly, and is refused
// (KeyAccess::refuse).
[[nodiscard]] bool identify_transaction(CommandContext& context,
                                        std::span<const QueuedCommand> transaction,
                                        std::optional<IdentifiedRequest>& request);

}  // namespace kvorum::server
