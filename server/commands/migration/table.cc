// The rows of the commands for sources, replicas and the change stream; command.h says what each
// column is.
#include "server/commands/server/handlers.h"
#include "server/engine/command/command.h"
#include "server/migration/commands/handlers.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

constexpr uint64_t kFeeds =
    kAdmin | kNoScript | kNoMulti | kNoAsyncLoading | kShowsUsers | kCopiesAllData;

constexpr Command kMigrationCommands[] = {
    {"changes", -2, Kind::kCopy | kBlocking | kNoScript | kNoMulti | kCopiesAllData, kNoKeys,
     changes_command, "server", "7.0.0",
     "position count<integer>=COUNT? milliseconds<integer>=BLOCK? pattern<pattern>=MATCH? "
     "grace<integer>=GRACE? index<integer>=DB? reader(SERVER)=FOR?",
     "The committed changes after a position", "nondeterministic_output",
     "keyspace read dangerous"},
    {"migrate", -6, kWrite | kMovableKeys | kSharable | kSendsKeys,
     keys_at(3, 3, 1, "RW access delete"), migrate_command, "generic", "2.6.0",
     "host port<integer> key destination-db<integer> timeout<integer> COPY? REPLACE? "
     "password=AUTH? login{username password}=AUTH2? keys<key>=KEYS?*",
     "Move keys to another server", "nondeterministic_output", "keyspace dangerous"},
    {"psync", -3, Kind::kCopy | kFeeds, kNoKeys, psync_command, "server", "2.8.0",
     "replicationid offset<integer>", "Internal: a replica asks to go on, or for a copy"},
    {"replconf", -1, Kind::kConnection | kAdmin | kAnyTime | kAllowBusy | kFromPeers, kNoKeys,
     any_replconf_command, "server", "3.0.0", "",
     "Internal: what nodes and replicas tell each other"},
    {"replicaof", 3, Kind::kNode | kAdmin | kNoScript | kStale | kNoAsyncLoading, kNoKeys,
     replicaof_command, "server", "5.0.0", "args(host-port{host port<integer>}|no-one{NO ONE})",
     "Follow a Redis or Valkey, or stop that"},
    {"role", 1, Kind::kNode | kAnyTime | kFast, kNoKeys, role_command, "server", "2.8.12", "",
     "Whether this node leads or follows, and whom", "", "admin dangerous"},
    {"slaveof", 3, Kind::kNode | kAdmin | kNoScript | kStale | kNoAsyncLoading, kNoKeys,
     replicaof_command, "server", "1.0.0", "args(host-port{host port<integer>}|no-one{NO ONE})",
     "The old name of REPLICAOF"},
    {"sync", 1, Kind::kCopy | kFeeds, kNoKeys, sync_command, "server", "1.0.0", "",
     "Internal: a replica asks for a copy"},
};

}  // namespace

std::span<const Command> migration_commands() { return kMigrationCommands; }

}  // namespace kvorum::server
