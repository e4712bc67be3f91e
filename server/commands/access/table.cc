// The rows of ACL; command.h says what each column is.
#include "server/commands/access/handlers.h"
#include "server/commands/command_help.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr uint64_t kShows = kAnyTime | kAdmin | kShowsUsers;
constexpr uint64_t kSets = kAnyTime | kAdmin | kWrite | kSetsUsers;

constexpr Command kAclSubcommands[] = {
    {"acl|cat", -2, Kind::kFixed | kAnyTime, kNoKeys, acl_cat_command, "server", "6.0.0",
     "categoryname?", "The categories, or the commands of one"},
    {"acl|deluser", -3, kSets, kNoKeys, acl_deluser_command, "server", "6.0.0", "username*",
     "Delete users, and close their connections at every node"},
    {"acl|dryrun", -4, Kind::kSetting | kShows, kNoKeys, acl_dryrun_command, "server", "7.0.0",
     "username command arg?*", "Whether a user may run a command"},
    {"acl|genpass", -2, Kind::kFixed | kAnyTime, kNoKeys, acl_genpass_command, "server", "6.0.0",
     "bits<integer>?", "A random password"},
    {"acl|getuser", 3, Kind::kSetting | kShows, kNoKeys, acl_getuser_command, "server", "6.0.0",
     "username", "The rules of one user"},
    help_row("acl|help", "server", "6.0.0"),
    {"acl|list", 2, Kind::kSetting | kShows, kNoKeys, acl_list_command, "server", "6.0.0", "",
     "All users, as lines of aclfile"},
    {"acl|load", 2, kSets | kLoadsUsers, kNoKeys, acl_load_command, "server", "6.0.0", "",
     "Replace the cluster's users by those of this node's aclfile"},
    {"acl|log", -2, Kind::kNode | kAnyTime | kAdmin, kNoKeys, acl_log_command, "server", "6.0.0",
     "operation(count<integer>|RESET)?", "What this node's clients were denied lately"},
    {"acl|save", 2, Kind::kSetting | kShows, kNoKeys, acl_save_command, "server", "6.0.0", "",
     "Write the users to this node's aclfile"},
    {"acl|setuser", -3, kSets, kNoKeys, acl_setuser_command, "server", "6.0.0", "username rule?*",
     "Create or change a user, for the whole cluster"},
    {"acl|users", 2, Kind::kSetting | kShows, kNoKeys, acl_users_command, "server", "6.0.0", "",
     "The names of all users"},
    {"acl|whoami", 2, Kind::kConnection | kAnyTime, kNoKeys, acl_whoami_command, "server", "6.0.0",
     "", "The user of this connection"},
};

constexpr Command kAccessTable[] = {
    container("acl", "server", "6.0.0", "Users and command categories", kAclSubcommands),
};

}  // namespace

std::span<const Command> access_commands() { return kAccessTable; }

}  // namespace kvorum::server
