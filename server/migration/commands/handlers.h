// Migration's entry points for the command table, INFO and NodeParts. Each command's syntax is
// documented at its definition.
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "server/engine/command/command.h"
#include "server/engine/interfaces/loop_participant.h"

namespace kvorum::server {

inline constexpr std::string_view kDataIsRepaired =
    "TRYAGAIN This node's data is being repaired. Ask another one.";

class InfoLines;
struct QueuedCommand;

std::unique_ptr<LoopParticipant> make_migration(Node& node);

// replicaof_command.cc
void replicaof_command(CommandContext& context);
// show_replication.cc
void role_command(CommandContext& context);
void write_replication_section(Node& node, InfoLines& lines);
// source_sentinels.cc
// For a Sentinel's transaction and the REPLICAOF in it. True: it has been answered.
bool answer_sentinel_of_source(CommandContext& context, std::span<const QueuedCommand> queued,
                               const QueuedCommand& replicaof);
// In place of write_replication_section(). False: the session is no Sentinel of a source.
bool write_replication_for_sentinel(Node& node, const Session& session, InfoLines& lines);
// sync_commands.cc
void sync_command(CommandContext& context);
void psync_command(CommandContext& context);
// Records a Redis replica's REPLCONF arguments. The caller writes the reply.
void note_replconf(CommandContext& context);

void changes_command(CommandContext& context);
void migrate_command(CommandContext& context);

}  // namespace kvorum::server
