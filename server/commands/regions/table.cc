// The rows of REGION; command.h says what each column is.
#include "server/commands/command_help.h"
#include "server/engine/command/command.h"
#include "server/regions/commands/handlers.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

// As MEMBER: any node passes them to its leader, and they work while writes are refused.
constexpr uint64_t kOfOperators = kAdmin | kNoScript | kNoMulti | kOfMembers | kOfRegions;

constexpr Command kRegionSubcommands[] = {
    {"region|conflicts", -2, Kind::kNode | kOfOperators | kKeyspaceWide, kNoKeys,
     region_conflicts_command, "cluster", "7.0.0", "after-id<integer>? count<integer>=COUNT?",
     "List values that have lost against writes of other regions, oldest first"},
    {"region|create", 2, kWrite | kOfOperators, kNoKeys, region_create_command, "cluster", "7.0.0",
     "", "Make this cluster the first region"},
    {"region|digest", -2, kReadOnly | kAdmin | kNoScript | kNoMulti | kOfRegions | kKeyspaceWide,
     kNoKeys, region_digest_command, "cluster", "7.0.0", "db<integer>?",
     "A hash of the keys that is the same in equal regions"},
    help_row("region|help", "cluster", "7.0.0"),
    {"region|home", 4, kWrite | kOfOperators, kNoKeys, region_home_command, "cluster", "7.0.0",
     "database name", "Hand a database, or ALL, over to another region"},
    {"region|join", 2, kWrite | kOfOperators, kNoKeys, region_join_command, "cluster", "7.0.0", "",
     "Let a cluster that has left join again once it is empty"},
    {"region|leave", 2, kWrite | kOfOperators, kNoKeys, region_leave_command, "cluster", "7.0.0",
     "", "Make a removed or the last region an ordinary cluster"},
    {"region|list", 2, Kind::kNode | kOfOperators | kStale, kNoKeys, region_list_command, "cluster",
     "7.0.0", "", "Homes, links, lag, backlog and alarms of the regions"},
    {"region|remove", 3, kWrite | kOfOperators, kNoKeys, region_remove_command, "cluster", "7.0.0",
     "name", "Go on without a region"},
    {"region|share", 3, kWrite | kOfOperators, kNoKeys, region_share_command, "cluster", "7.0.0",
     "database", "Let all regions write a database, or ALL; cannot be undone"},
    {"region|wait", 4,
     Kind::kWait | kBlocking | kNoScript | kNoMulti | kWaitsForFollowers | kOfRegions, kNoKeys,
     region_wait_command, "cluster", "7.0.0", "numregions<integer> timeout<integer>",
     "Wait until so many other regions have all that this one has", "", "connection"},
};

constexpr Command kRegionCommands[] = {
    container("region", "cluster", "7.0.0", "Clusters that exchange their writes",
              kRegionSubcommands),
};

}  // namespace

std::span<const Command> region_commands() { return kRegionCommands; }

}  // namespace kvorum::server
