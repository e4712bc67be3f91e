// MODULE. Modules depend on Redis's internals, so none can be loaded. Clients look here for the
// features that are built in.
#include "server/commands/server/handlers.h"
#include "server/engine/options/redis_modules.h"

namespace kvorum::server {

// MODULE LIST
void module_list_command(CommandContext& context) {
  resp::ReplyWriter& reply = context.reply;
  reply.array(
      static_cast<size_t>(std::ranges::count_if(kModuleFeatures, &ModuleFeature::is_built_in)));
  for (const ModuleFeature& feature : kModuleFeatures) {
    if (!feature.is_built_in()) continue;
    reply.map(4);
    reply.bulk("name");
    reply.bulk(feature.listed_as);
    reply.bulk("ver");
    reply.integer(kModuleVersion);
    reply.bulk("path");
    reply.bulk("");
    reply.bulk("args");
    reply.array(0);
  }
}

}  // namespace kvorum::server
