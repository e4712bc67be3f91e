// CLIENT ID, INFO and LIST.
#include <string>
#include <utility>

#include "server/cluster/commands/handlers.h"
#include "server/commands/connection/client_filter.h"
#include "server/commands/connection/client_line.h"
#include "server/commands/connection/handlers.h"
#include "server/engine/node.h"
#include "server/engine/session/session.h"
#include "server/engine/session/session_kind.h"

namespace kvorum::server {

// CLIENT ID
void client_id_command(CommandContext& context) {
  context.reply.integer(static_cast<int64_t>(context.session.id));
}

// CLIENT INFO
void client_info_command(CommandContext& context) {
  context.reply.verbatim("txt", client_line(context.node, context.session) + '\n');
}

// CLIENT LIST [filter value [filter value ...]]
void client_list_command(CommandContext& context) {
  ClientFilter filter;
  if (!filter.read(context, ClientFilter::Use::kList)) return;
  const bool of_all_nodes = covers_all_nodes(context) && !filter.names_own_clients(context);
  if (of_all_nodes && !fits_other_nodes(context)) return;
  const bool only_clients = serves_other_node(context);
  std::string lines;
  for (const Session* session : filter.matching(context)) {
    if (only_clients && !is_client(*session)) continue;
    lines += client_line(context.node, *session);
    lines += '\n';
  }
  if (of_all_nodes) return list_clients_of_all_nodes(context, std::move(lines));
  context.reply.verbatim("txt", lines);
}

}  // namespace kvorum::server
