// SENTINEL, whose rows are in server/commands/sentinel/, and what a node does about real Sentinels.
// The syntax of each command stands where it is defined. docs/develop/sentinel.md.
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
// For EXEC. True: this is the transaction with which a real Sentinel reconfigures a server. It has
// been answered, and must not run: it would rewrite the configuration file and disconnect all
// clients, again and again, as no node ever follows the server that the Sentinel names. If the
// Sentinel has the right, `first` may answer it instead, and says whether it has.
[[nodiscard]] bool answer_real_sentinel(CommandContext& context,
                                        std::span<const QueuedCommand> queued,
                                        bool (*first)(CommandContext&,
                                                      std::span<const QueuedCommand>));

}  // namespace kvorum::server
