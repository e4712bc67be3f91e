// The rows of SENTINEL; command.h says what each column is.
#include "server/cluster/commands/sentinel_handlers.h"
#include "server/commands/command_help.h"
#include "server/engine/command/command.h"

namespace kvorum::server {
namespace {

using namespace command_flag;

// Unlike at a real Sentinel these are not @admin or @dangerous: applications ask the nodes with the
// user that they also use for their data.
constexpr Command sentinel_question(std::string_view name, int arity, Handler handler,
                                    std::string_view since, std::string_view summary,
                                    uint64_t more_flags = 0) {
  return {.name = name,
          .arity = arity,
          .flags = Kind::kNode | kNoScript | kStale | more_flags,
          .handler = handler,
          .group = "sentinel",
          .since = since,
          .arguments = arity == 3 ? "master-name" : "",
          .summary = summary,
          .own_categories = "connection"};
}

// Those with kLoading are the ones at which an error would keep a library from asking other nodes.
constexpr Command kSentinelSubcommands[] = {
    sentinel_question("sentinel|ckquorum", 3, sentinel_ckquorum_command, "2.8.4",
                      "Whether this node reaches a majority of the voters"),
    {"sentinel|failover", 3, Kind::kNode | kAdmin | kNoScript | kStale | kNoMulti, kNoKeys,
     sentinel_failover_command, "sentinel", "2.8.4", "master-name",
     "Make the leader hand over to another node"},
    sentinel_question("sentinel|get-master-addr-by-name", 3, sentinel_get_master_addr_command,
                      "2.8.4", "The leader's host and port", kLoading),
    sentinel_question("sentinel|get-primary-addr-by-name", 3, sentinel_get_master_addr_command,
                      "8.0.0", "Valkey's name of GET-MASTER-ADDR-BY-NAME", kLoading),
    help_row("sentinel|help", "sentinel", "6.2.0", "connection"),
    sentinel_question("sentinel|master", 3, sentinel_master_command, "2.8.4",
                      "The leader, as a Sentinel describes a master"),
    sentinel_question("sentinel|masters", 2, sentinel_masters_command, "2.8.4",
                      "A list with the leader, if there is one", kLoading),
    sentinel_question("sentinel|myid", 2, sentinel_myid_command, "6.2.0",
                      "This node's runid in the other replies"),
    sentinel_question("sentinel|primaries", 2, sentinel_masters_command, "8.0.0",
                      "Valkey's name of MASTERS", kLoading),
    sentinel_question("sentinel|primary", 3, sentinel_master_command, "8.0.0",
                      "Valkey's name of MASTER"),
    sentinel_question("sentinel|replicas", 3, sentinel_replicas_command, "5.0.0",
                      "All members but the leader"),
    sentinel_question("sentinel|sentinels", 3, sentinel_sentinels_command, "2.8.4",
                      "All members but this node"),
    sentinel_question("sentinel|slaves", 3, sentinel_replicas_command, "2.8.0",
                      "The old name of REPLICAS"),
};

constexpr Command kSentinelCommands[] = {
    container("sentinel", "sentinel", "2.8.4", "Who leads, for clients that ask Sentinels",
              kSentinelSubcommands),
};

}  // namespace

std::span<const Command> sentinel_commands() { return kSentinelCommands; }

}  // namespace kvorum::server
