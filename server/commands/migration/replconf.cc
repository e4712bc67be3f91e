// REPLCONF: what other nodes say goes to the cluster, what other clusters say to their connections.
#include "server/cluster/commands/handlers.h"
#include "server/commands/server/handlers.h"
#include "server/engine/dispatch/rights.h"
#include "server/engine/node.h"
#include "server/migration/commands/handlers.h"
#include "server/regions/commands/handlers.h"
#include "server/shards/commands/handlers.h"

namespace kvorum::server {

void any_replconf_command(CommandContext& context) {
  const LinkProtocol* const link = link_protocol_of(context.command, context.arguments);
  if (link == &kRegionLinks) return region_link_command(context);
  if (link == &kShardLinks) return shard_link_command(context);
  if (context.session.peer == storage::NodeId{0}) note_replconf(context);
  replconf_command(context);
}

}  // namespace kvorum::server
