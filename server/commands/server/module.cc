// MODULE. Modules depend on Redis's internals, so none can be loaded.
#include "server/commands/server/handlers.h"

namespace kvorum::server {

// MODULE LIST
void module_list_command(CommandContext& context) { context.reply.array(0); }

}  // namespace kvorum::server
