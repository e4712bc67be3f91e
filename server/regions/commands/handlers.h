// The entry points of the regions code, for the command table, INFO and node construction.
#pragma once

#include <memory>
#include <string>

#include "server/engine/command/command.h"
#include "server/engine/interfaces/region_interface.h"

namespace kvorum::server {

class InfoLines;

// For NodeParts.
std::unique_ptr<RegionInterface> make_regions(Node& node);

void write_regions_section(Node& node, InfoLines& lines);
// For CONFIG SET, after it has set region-join. Also works in a node made without regions.
void note_region_join_set(Node& node);

// REPLCONF REGION
void region_link_command(CommandContext& context);

void region_create_command(CommandContext& context);
void region_home_command(CommandContext& context);
void region_share_command(CommandContext& context);
void region_remove_command(CommandContext& context);
void region_leave_command(CommandContext& context);
void region_join_command(CommandContext& context);

void region_list_command(CommandContext& context);
void region_conflicts_command(CommandContext& context);
void region_digest_command(CommandContext& context);

void region_wait_command(CommandContext& context);
void client_regions_command(CommandContext& context);
// CLIENT TOKEN. Also works in a cluster that is not a region.
void client_token_command(CommandContext& context);

}  // namespace kvorum::server
