// CLIENT TOKEN: names what a connection has seen, so that the client can go on at another node
// without reading older data.
#include <memory>
#include <string>

#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/core/cluster_of.h"
#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"
#include "server/engine/session/session.h"
#include "server/engine/session/session_token.h"

namespace kvorum::server {
namespace {

using storage::Position;

// The log shows that the position is from another history.
bool contradicts(Node& node, Position position) {
  const Cluster& cluster = cluster_of(node);
  const auto term = cluster.replica().log().term_at(position.lsn);
  if (position.lsn <= node.log().commit().lsn) return term.value_or(position.term) != position.term;
  // The position is after the end of the log. Other nodes may have a longer one, unless this is the
  // only voter.
  return cluster.leads() && cluster.voters() == 1 && position.lsn > node.log().last().lsn;
}

}  // namespace

// What is not committed may still be lost with this leader, and then no other node could show it.
bool reply_cluster_token(Node& node, Session& session) {
  const Position commit = node.log().commit();
  if (session.reads.seen > commit) return false;
  // If the position is not in the log, it was lost with its leader, or the log begins later. Then
  // the token names the commit position.
  const bool there = session.reads.seen == Position() ||
                     cluster_of(node).replica().log().contains(session.reads.seen);
  session.writer().bulk(
      encode_token(cluster_of(node).identity().incarnation, there ? session.reads.seen : commit));
  return true;
}

void give_token(CommandContext& context, bool (*reply_token)(Node&, Session&)) {
  Node& node = context.node;
  if (reply_token(node, context.session)) return;
  auto blocked = std::make_unique<Blocked>();
  blocked->deadline_us =
      node.clock().monotonic_us() + node.options().values().write_timeout_ms * int64_t{1000};
  const auto give_up = [](Session& session) {
    session.writer().error(
        "TRYAGAIN The writes that this connection has seen were not committed in time for a token. "
        "Ask again.");
  };
  blocked->try_finish = [&node, reply_token, give_up](Session& session) {
    if (reply_token(node, session)) return true;
    if (cluster_of(node).outage()) give_up(session);
    return cluster_of(node).outage();
  };
  blocked->on_timeout = give_up;
  node.waits().block(context.session, std::move(blocked));
}

void take_cluster_token(CommandContext& context, std::string_view token) {
  const auto position = decode_token(cluster_of(context.node).identity().incarnation, token);
  if (!position.ok()) {
    context.reply.error(base::concat("ERR ", position.status().message()));
  } else if (contradicts(context.node, *position)) {
    context.reply.error(
        "ERR the token is of another history of this cluster: it names a write that was lost or "
        "rolled back");
  } else {
    context.session.reads.see(*position);
    context.reply.ok();
  }
}

}  // namespace kvorum::server
