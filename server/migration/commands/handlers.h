// What the table of commands, INFO and a whole node need of migration. The syntax of each command
// stands where it is defined.
#pragma once

#include <memory>
#include <string_view>

#include "server/engine/session/command.h"
#include "server/engine/session/migration_interface.h"

namespace kvorum::server {

inline constexpr std::string_view kDataIsRepaired =
    "TRYAGAIN This node's data is being repaired. Ask another one.";

class InfoLines;

// For NodeParts.
std::unique_ptr<MigrationInterface> make_migration(Node& node);

// replicaof_command.cc
void replicaof_command(CommandContext& context);
// show_replication.cc
void role_command(CommandContext& context);
void write_replication_section(Node& node, InfoLines& lines);
// sync_commands.cc
void sync_command(CommandContext& context);
void psync_command(CommandContext& context);
// Takes what a Redis replica says by REPLCONF, and leaves the reply to the caller.
void note_replconf(CommandContext& context);

void changes_command(CommandContext& context);
void migrate_command(CommandContext& context);

}  // namespace kvorum::server
