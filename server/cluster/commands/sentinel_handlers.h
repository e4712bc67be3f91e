// Handlers of SENTINEL (command table: server/commands/sentinel/), and the response to real Redis
// Sentinels. The syntax of each command is at its definition. See docs/develop/sentinel.md.
#pragma once

#include <span>

#include "server/engine/command/command.h"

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
// A Sentinel names its connections "sentinel-ID-cmd".
[[nodiscard]] bool is_named_as_sentinel(const Session& session);
// Gets a Sentinel's transaction and the REPLICAOF in it. True: it has replied.
using ReplicaofHandler = bool (*)(CommandContext& context, std::span<const QueuedCommand> queued,
                                  const QueuedCommand& replicaof);
// For EXEC. Replies and returns true if `queued` reconfigures a server, as Sentinels do. The change
// of roles would fail, and the rest would pause or disconnect all clients for nothing. If it only
// names a new master, and the ACL check passes, `try_answer` gets a chance to reply instead.
[[nodiscard]] bool answer_real_sentinel(CommandContext& context,
                                        std::span<const QueuedCommand> queued,
                                        ReplicaofHandler try_answer);

}  // namespace kvorum::server
