// The rows of the connection commands; command.h says what each column is.
#include "server/cluster/commands/handlers.h"
#include "server/commands/command_help.h"
#include "server/commands/connection/handlers.h"
#include "server/engine/command/command.h"
#include "server/regions/commands/handlers.h"
#include "server/shards/commands/handlers.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

// Of LIST and KILL (client_filter.h).
#define KVORUM_CLIENT_FILTERS                                                                   \
  "client-id<integer>=ID?* client-type(NORMAL|MASTER|PRIMARY|SLAVE|REPLICA|PUBSUB)=TYPE? "      \
  "username<string>=USER? addr<string>=ADDR? laddr<string>=LADDR? skipme(YES|NO)=SKIPME? "      \
  "maxage<integer>=MAXAGE? idle<integer>=IDLE? name<string>=NAME? flags<string>=FLAGS? "        \
  "lib-name<string>=LIB-NAME? lib-ver<string>=LIB-VER? db<integer>=DB? capa<string>=CAPA? "     \
  "ip<string>=IP? not-client-id<integer>=NOT-ID?* "                                             \
  "not-client-type(NORMAL|MASTER|PRIMARY|SLAVE|REPLICA|PUBSUB)=NOT-TYPE? "                      \
  "not-username<string>=NOT-USER? not-addr<string>=NOT-ADDR? not-laddr<string>=NOT-LADDR? "     \
  "not-name<string>=NOT-NAME? not-flags<string>=NOT-FLAGS? not-lib-name<string>=NOT-LIB-NAME? " \
  "not-lib-ver<string>=NOT-LIB-VER? not-db<integer>=NOT-DB? not-capa<string>=NOT-CAPA? "        \
  "not-ip<string>=NOT-IP?"

constexpr Command kClientSubcommands[] = {
    {"client|caching", 3, Kind::kConnection | kAnyTime | kRunsAhead, kNoKeys,
     client_caching_command, "connection", "6.0.0", "mode(YES|NO)",
     "Say whether the keys of the next command are tracked"},
    {"client|capa", -3, Kind::kConnection | kAnyTime, kNoKeys, client_capa_command, "connection",
     "8.1.0", "capability*", "Announce what this client understands"},
    {"client|consistency", 3, Kind::kConnection | kAnyTime | kNoMulti, kNoKeys,
     client_consistency_command, "connection", "7.0.0", "level(LINEARIZABLE|SESSION|PREFIX)",
     "Choose what reads of this connection promise"},
    {"client|getname", 2, Kind::kConnection | kAnyTime | kRunsAhead, kNoKeys,
     client_getname_command, "connection", "2.6.9", "", "This connection's name"},
    {"client|getredir", 2, Kind::kConnection | kAnyTime, kNoKeys, client_getredir_command,
     "connection", "6.0.0", "", "The connection that gets the invalidations of this one"},
    help_row("client|help", "connection", "5.0.0"),
    {"client|id", 2, Kind::kConnection | kAnyTime | kRunsAhead, kNoKeys, client_id_command,
     "connection", "5.0.0", "", "This connection's number"},
    {"client|import-source", 3, Kind::kConnection | kAnyTime, kNoKeys, client_import_source_command,
     "connection", "8.1.0", "enabled(ON|OFF)", "Accepts only OFF: there is no import mode"},
    {"client|info", 2, Kind::kConnection | kAnyTime, kNoKeys, client_info_command, "connection",
     "6.2.0", "", "This connection's line of CLIENT LIST", "nondeterministic_output"},
    {"client|kill", -3, Kind::kFence | kAdmin | kAnyTime, kNoKeys, client_kill_command,
     "connection", "2.4.0", "filter(ip:port|new-format{" KVORUM_CLIENT_FILTERS "})",
     "Close connections, by address or by filter"},
    {"client|list", -2, Kind::kNode | kAdmin | kAnyTime, kNoKeys, client_list_command, "connection",
     "2.4.0", KVORUM_CLIENT_FILTERS, "One line for each connection", "nondeterministic_output"},
    {"client|no-evict", 3, Kind::kConnection | kAdmin | kAnyTime, kNoKeys, client_no_evict_command,
     "connection", "7.0.0", "enabled(ON|OFF)",
     "Keep this connection open when clients exceed maxmemory-clients"},
    {"client|no-touch", 3, Kind::kConnection | kAnyTime, kNoKeys, client_no_touch_command,
     "connection", "7.2.0", "enabled(ON|OFF)", "Leave access times alone when this client reads"},
    {"client|pause", -3, Kind::kFence | kAdmin | kAnyTime, kNoKeys, client_pause_command,
     "connection", "2.9.50", "timeout<integer> mode(WRITE|ALL)?",
     "Hold commands back for some milliseconds"},
    {"client|quorum", 3, Kind::kConnection | kNoScript, kNoKeys, client_quorum_command,
     "connection", "7.0.0", "quorum(voters<integer>|MAJORITY|ALL)",
     "Choose how many nodes sync this connection's writes before the answer"},
    {"client|regions", -2, Kind::kConnection | kNoScript | kNoMulti, kNoKeys,
     client_regions_command, "connection", "7.0.0", "quorums{read-quorum write-quorum}?",
     "Choose how many regions this connection's reads and writes need"},
    {"client|reply", 3, Kind::kConnection | kAnyTime | kRunsAhead, kNoKeys, client_reply_command,
     "connection", "3.2.0", "on_off_skip(ON|OFF|SKIP)",
     "Switch this connection's replies on or off, or skip one"},
    {"client|rollback", 3, Kind::kConnection | kAnyTime | kNoMulti, kNoKeys,
     client_rollback_command, "connection", "7.0.0", "enabled(ON|OFF)",
     "Take back this connection's transactions and scripts if they fail"},
    {"client|setinfo", 4, Kind::kConnection | kAnyTime, kNoKeys, client_setinfo_command,
     "connection", "7.2.0", "attr(libname<string>=LIB-NAME|libver<string>=LIB-VER)",
     "Record the client library's name or version",
     "request_policy:all_nodes response_policy:all_succeeded"},
    {"client|setname", 3, Kind::kConnection | kAnyTime, kNoKeys, client_setname_command,
     "connection", "2.6.9", "connection-name", "Name this connection",
     "request_policy:all_nodes response_policy:all_succeeded"},
    {"client|token", -2, Kind::kWait | kNoScript | kNoMulti, kNoKeys, client_token_command,
     "connection", "7.0.0", "token?",
     "What this connection has seen, as a token; or catch up with another's"},
    {"client|tracking", -3, Kind::kConnection | kAnyTime | kTracksKeys, kNoKeys,
     client_tracking_command, "connection", "6.0.0",
     "status(ON|OFF) client-id<integer>=REDIRECT? prefix<string>=PREFIX?+ BCAST? OPTIN? OPTOUT? "
     "NOLOOP?",
     "Be told when keys change that this client may have cached"},
    {"client|trackinginfo", 2, Kind::kConnection | kAnyTime, kNoKeys, client_trackinginfo_command,
     "connection", "6.2.0", "", "This connection's settings for client-side caching"},
    {"client|unblock", -3, Kind::kFence | kAdmin | kAnyTime, kNoKeys, client_unblock_command,
     "connection", "5.0.0", "client-id<integer> timeout_error(TIMEOUT|ERROR)?",
     "Wake a client that waits in a blocking command"},
    {"client|unpause", 2, Kind::kFence | kAdmin | kAnyTime, kNoKeys, client_unpause_command,
     "connection", "6.2.0", "", "End CLIENT PAUSE early"},
};

#undef KVORUM_CLIENT_FILTERS

constexpr Command kConnectionTable[] = {
    {"asking", 1, Kind::kConnection | kFast, kNoKeys, cluster_hint_command, "cluster", "3.0.0", "",
     "For clients of Redis Cluster; never needed, as slots move at once", "", "connection"},
    {"auth", -2, Kind::kSetting | kAnyTime | kFast | kNoAuth | kAllowBusy, kNoKeys, auth_command,
     "connection", "1.0.0", "username? password", "Log in"},
    container("client", "connection", "2.4.0", "Connections: list, name, pause, close them",
              kClientSubcommands),
    {"echo", 2, Kind::kFixed | kLoading | kStale | kFast | kRunsAhead | kNoEffect, kNoKeys,
     echo_command, "connection", "1.0.0", "message", "The same message back"},
    {"hello", -1, Kind::kSetting | kAnyTime | kFast | kNoAuth | kAllowBusy, kNoKeys, hello_command,
     "connection", "6.0.0",
     "arguments{protover<integer> username_password{username password}=AUTH? "
     "clientname<string>=SETNAME?}?",
     "Choose the protocol; log in and name the connection on the way"},
    {"ping", -1, Kind::kFixed | kFast | kWhileSubscribed | kRunsAhead | kNoEffect, kNoKeys,
     ping_command, "connection", "1.0.0", "message?", "PONG, or the message",
     "request_policy:all_shards response_policy:all_succeeded"},
    {"quit", -1,
     Kind::kConnection | kAnyTime | kFast | kNoAuth | kAllowBusy | kRunsInMulti | kWhileSubscribed,
     kNoKeys, quit_command, "connection", "1.0.0", "",
     "Say goodbye; the server closes the connection"},
    {"readonly", 1, Kind::kConnection | kLoading | kStale | kFast, kNoKeys, cluster_hint_command,
     "cluster", "3.0.0", "", "For clients of Redis Cluster; followers answer reads anyway", "",
     "connection"},
    {"readwrite", 1, Kind::kConnection | kLoading | kStale | kFast, kNoKeys, cluster_hint_command,
     "cluster", "3.0.0", "", "For clients of Redis Cluster; changes nothing", "", "connection"},
    {"reset", 1,
     Kind::kSubscription | kAnyTime | kFast | kNoAuth | kAllowBusy | kRunsInMulti |
         kWhileSubscribed,
     kNoKeys, reset_command, "connection", "6.2.0", "", "Make the connection as if it were new"},
};

}  // namespace

std::span<const Command> connection_commands() { return kConnectionTable; }

}  // namespace kvorum::server
