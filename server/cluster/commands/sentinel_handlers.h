// Handlers of SENTINEL (command table: server/commands/sentinel/), and the response to real Redis
// Sentinels. The syntax of each command is at its definition. See docs/develop/sentinel.md.
#pragma once

#include <span>

#include "server/engine/session/command.h"

namespace kvorum::server {

struct QueuedCommand;

// sentinel_commands.cc
void sentinel_ckquorum_command(CommandContext& context);
void sentinel_failover_command(CommandContext& context);
void sentinel_get_master_addr_command(CommandContext& context);
void sentinel_master_command(CommandContext& context);
void sentinel_masters_command(CommandContext& context);
void sentinel_myid_command(CommandContext& context);
void sentinel_replicas_command(CommandContext& context);
void sentinel_sentinels_command(CommandContext& context);

// real_sentinels.cc
// For EXEC. Replies and returns true if `queued` is the transaction with which a Redis Sentinel
// reconfigures a server. Running it would rewrite the configuration file and disconnect all clients
// repeatedly, as no node ever follows the server that the Sentinel names. If the ACL check passes,
// `first` gets a chance to reply instead, and returns true if it did.
[[nodiscard]] bool answer_real_sentinel(CommandContext& context,
                                        std::span<const QueuedCommand> queued,
                                        bool (*first)(CommandContext&,
                                                      std::span<const QueuedCommand>));

}  // namespace kvorum::server
