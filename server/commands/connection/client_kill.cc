// CLIENT KILL.
#include <optional>
#include <vector>

#include "base/long_work.h"
#include "server/cluster/commands/handlers.h"
#include "server/commands/connection/client_filter.h"
#include "server/commands/connection/handlers.h"
#include "server/engine/node.h"
#include "server/engine/session/session.h"
#include "server/engine/session/session_kind.h"

namespace kvorum::server {
namespace {

void kill(CommandContext& context, Session& session) {
  if (&session == &context.session) {
    session.close_when_sent();
  } else {
    session.close_now();
  }
}

// How many were killed.
int64_t kill_matching(CommandContext& context, const ClientFilter& filter) {
  // "All clients" are those that connected_clients counts.
  const bool spares_peers =
      !filter.ids && !filter.conditions.contains("type") && !filter.conditions.contains("addr");
  int64_t killed = 0;
  for (Session* session : filter.matching(context)) {
    // An id may be given twice.
    const bool dead = session == &context.session ? session->closing()
                                                  : session->state() == SessionState::kClosed;
    if (dead || (spares_peers && !is_client(*session))) continue;
    kill(context, *session);
    ++killed;
  }
  return killed;
}

// False if this node has to answer.
bool pass_kill_on(CommandContext& context, const std::vector<uint64_t>& ids) {
  std::optional<uint64_t> first;
  base::LongLoop loop;
  for (const uint64_t id : ids) {
    loop.step();
    const storage::NodeId member = member_with_client(context.node, id);
    if (member == storage::NodeId{0} && !context.node.sessions().contains(id)) continue;
    if (!first) first = id;
    if (member == member_with_client(context.node, *first)) continue;
    context.reply.error("ERR these clients belong to different nodes: send one command for each");
    return true;
  }
  return first && pass_on_to_clients_node(context, *first);
}

}  // namespace

// CLIENT KILL ip:port
// CLIENT KILL filter value [filter value ...]
void client_kill_command(CommandContext& context) {
  ClientFilter filter;
  if (context.arguments.size() == 3) {
    filter.conditions["addr"] = [&](const Session& session) {
      return session.connection.address == context.arguments[2];
    };
    if (kill_matching(context, filter) == 0) return context.reply.error("ERR No such client");
    return context.reply.ok();
  }
  if (!filter.read(context, ClientFilter::Use::kKill)) return;
  if (filter.ids && pass_kill_on(context, *filter.ids)) return;
  context.reply.integer(kill_matching(context, filter));
}

}  // namespace kvorum::server
