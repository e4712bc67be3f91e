// MODULE. Modules depend on Redis's internals, so none can be loaded. Clients look here for the
// features that are built in.
#include "server/commands/server/handlers.h"
#include "server/engine/options/redis_modules.h"
#include "server/engine/replies/map_fields.h"

namespace kvorum::server {

// MODULE LIST
void module_list_command(CommandContext& context) {
  resp::ReplyWriter& reply = context.reply;
  reply.array(
      static_cast<size_t>(std::ranges::count_if(kModuleFeatures, &ModuleFeature::is_built_in)));
  for (const ModuleFeature& feature : kModuleFeatures) {
    if (!feature.is_built_in()) continue;
    reply.map(4);
    reply_field(reply, "name", feature.listed_as);
    reply_field(reply, "ver", int64_t{kModuleVersion});
    reply_field(reply, "path", "");
    reply.bulk("args");
    reply.array(0);
  }
}

}  // namespace kvorum::server
