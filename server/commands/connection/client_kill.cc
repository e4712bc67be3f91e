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

struct Killed {
  int64_t connections = 0;
  bool any_peer = false;
};

Killed kill_matching(CommandContext& context, const ClientFilter& filter) {
  // Links between nodes are spared unless the filter names an ID, a TYPE or an ADDR. A kill that
  // another node has passed on reaches them only by ID.
  const bool may_mean_peers =
      filter.conditions.contains("type") || filter.conditions.contains("addr");
  const bool spares_peers = !filter.ids && (!may_mean_peers || serves_other_node(context));
  Killed killed;
  for (Session* session : filter.matching(context)) {
    // An id may be given twice.
    const bool dead = session == &context.session ? session->closing()
                                                  : session->state() == SessionState::kClosed;
    if (dead || (spares_peers && !is_client(*session))) continue;
    kill(context, *session);
    ++killed.connections;
    killed.any_peer |= session->peer != storage::NodeId{0};
  }
  return killed;
}

// An address names one client, and ages and idle times would name other clients later.
KillReach reach_of(const ClientFilter& filter) {
  if (filter.conditions.contains("addr")) return KillReach::kOneAddress;
  for (const char* name : {"maxage", "idle"}) {
    if (filter.conditions.contains(name)) return KillReach::kConnectedNodes;
  }
  return KillReach::kAlsoNodesThatReturn;
}

// False if this node has to answer.
bool pass_kill_on(CommandContext& context, const std::vector<uint64_t>& ids) {
  if (serves_other_node(context)) return false;
  std::optional<uint64_t> first;
  base::LongLoop loop;
  for (const uint64_t id : ids) {
    loop.step();
    const storage::NodeId member = member_with_client(context.node, id);
    if (member == storage::NodeId{0} && !context.node.sessions().contains(id)) continue;
    if (!first) first = id;
    if (member == member_with_client(context.node, *first)) continue;
    // With client-scope cluster all nodes get the command.
    if (covers_all_nodes(context)) return false;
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
  } else if (!filter.read(context, ClientFilter::Use::kKill) ||
             (filter.ids && pass_kill_on(context, *filter.ids))) {
    return;
  }
  const bool at_all_nodes = covers_all_nodes(context) && !filter.names_own_clients(context);
  if (at_all_nodes && !fits_other_nodes(context)) return;
  const Killed killed = kill_matching(context, filter);
  // The answers of other nodes would come on the links that have just been closed.
  finish_kill(context, killed.connections,
              at_all_nodes && !killed.any_peer ? reach_of(filter) : KillReach::kThisNode);
}

}  // namespace kvorum::server
