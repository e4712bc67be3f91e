// REPLCONF: what other nodes say goes to the cluster, what other regions say to their connections.
#include "server/cluster/commands/handlers.h"
#include "server/commands/server/handlers.h"
#include "server/engine/node.h"
#include "server/engine/rights.h"
#include "server/migration/commands/handlers.h"
#include "server/regions/transport/region_connections.h"

namespace kvorum::server {

void any_replconf_command(CommandContext& context) {
  if (!is_from_region(context.command, context.arguments)) {
    if (context.session.peer == storage::NodeId{0}) note_replconf(context);
    return replconf_command(context);
  }
  if (context.keys.changes().regions().implementation == nullptr) {
    return context.reply.error("ERR this node has no regions");
  }
  region_connections_of(context.node).handle(context);
}

}  // namespace kvorum::server
