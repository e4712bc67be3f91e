// The parts of CLIENT KILL, LIST, PAUSE and UNBLOCK that concern other nodes.
#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "base/text.h"
#include "server/cluster/commands/handlers.h"
#include "server/cluster/commands/late_reply.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/forwarding.h"
#include "server/cluster/forwarding/unsent_commands.h"
#include "server/engine/node.h"
#include "server/engine/options/client_ids.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

using Calls = NodeRequests::Calls;

int64_t election_timeout_ms(Node& node) {
  const Cluster& cluster = cluster_of(node);
  return cluster.started() ? cluster.election_timeout_us() / 1000
                           : node.options().values().election_timeout_ms;
}

void write_ok(const Calls&, Session& session) { session.writer().ok(); }

void write_unconfirmed(Session& session) {
  session.writer().error("TIMEOUT The other nodes did not confirm the pause: outcome unknown.");
}

void write_partial_kill(Node& node, int64_t killed_here, Session& session) {
  const Cluster& cluster = cluster_of(node);
  const std::string why = !cluster.started() ? node.cluster_interface().why_not_serving()
                          : cluster.outage() || cluster.removed()
                              ? why_not_sent(cluster)
                              : "TIMEOUT The leader did not confirm the command";
  session.writer().error(base::concat(why, "; ", killed_here,
                                      " clients were killed at this node, but those of other "
                                      "nodes may still be connected"));
}

// Adds the clients that the other nodes have killed. False: one of them has failed, and the client
// has got the error.
bool count_killed(const Calls& calls, Session& session, int64_t& killed) {
  for (const auto& call : calls) {
    if (!call->reply.has_value()) {
      NodeRequests::reply_timeout(session, call->to);
      return false;
    }
    const std::string_view reply = *call->reply;
    if (!reply.starts_with(':')) {
      session.output.buffer() += reply;
      return false;
    }
    killed += base::parse_integer<int64_t>(reply.substr(1, reply.size() - 3)).value_or(0);
  }
  return true;
}

}  // namespace

void pause_all_nodes(CommandContext& context, ClientPause::Mode mode, int64_t for_us) {
  ClusterPause& pause = cluster_of(context.node).pause();
  reply_late(
      context,
      {pause.pause(mode, for_us), election_timeout_ms(context.node), /*fenced=*/true, write_ok,
       [&pause](Calls& calls) { return pause.has_reached_majority(calls); }, write_unconfirmed});
}

void unpause_all_nodes(CommandContext& context) {
  reply_late(context, {cluster_of(context.node).pause().unpause(),
                       election_timeout_ms(context.node), /*fenced=*/false, write_ok});
}

void reply_after_fence(CommandContext& context, int64_t number) {
  const auto write = [number](const Calls&, Session& session) { session.writer().integer(number); };
  reply_late(context, {.fenced = true, .write_reply = write});
}

// --- The clients of all nodes.

bool serves_other_node(const CommandContext& context) {
  return cluster_of(context.node).requests().serves(context.session);
}

bool covers_all_nodes(const CommandContext& context) {
  return context.node.options().values().client_scope == "cluster" &&
         !context.session.inside.any() && !serves_other_node(context);
}

bool fits_other_nodes(CommandContext& context) {
  if (cluster_of(context.node).links().empty() || NodeRequests::fits(context.arguments))
    return true;
  context.reply.error("ERR the command is too long to be passed on to the other nodes");
  return false;
}

void finish_kill(CommandContext& context, int64_t killed_here, KillReach reach) {
  Cluster& cluster = cluster_of(context.node);
  // The old form names an address, and answers OK or an error instead of a number.
  const bool old_form = context.arguments.size() == 3;
  // That error says that nobody was killed, so at one node it needs no fence.
  LateReply late{.fenced = killed_here > 0 || !old_form || reach != KillReach::kThisNode,
                 .write_reply = {}};
  if (reach != KillReach::kThisNode && (reach != KillReach::kOneAddress || killed_here == 0))
    late.write_failure = std::bind_front(write_partial_kill, std::ref(context.node), killed_here);
  std::vector<NodeId> unreached;
  if (reach != KillReach::kThisNode) {
    for (const auto& [peer, link] : cluster.links()) {
      if (!link->ready()) unreached.push_back(peer);
    }
    const std::string_view by_address[] = {"client", "kill", "addr", context.arguments[2]};
    late.calls = cluster.requests().ask_all(old_form ? by_address : context.arguments);
    late.answer_timeout_ms = context.node.options().values().write_timeout_ms;
  }
  MissedKills::Words for_later;
  if (reach == KillReach::kAlsoNodesThatReturn && !unreached.empty())
    for_later.assign(context.arguments.begin(), context.arguments.end());
  late.write_reply = [&missed = cluster.missed_kills(), killed_here, old_form, unreached,
                      for_later](const Calls& calls, Session& session) {
    int64_t killed = killed_here;
    if (!count_killed(calls, session, killed)) return;
    if (killed == 0 && !unreached.empty()) {
      return session.writer().error(
          base::concat("TRYAGAIN No client matches at the nodes that answer, but node ",
                       unreached.front().value(), " cannot be reached"));
    }
    for (const NodeId peer : unreached) {
      if (!for_later.empty() && !missed.keep(peer, for_later))
        return NodeRequests::reply_timeout(session, peer);
    }
    if (!old_form) return session.writer().integer(killed);
    if (killed == 0) return session.writer().error("ERR No such client");
    session.writer().ok();
  };
  reply_late(context, std::move(late));
}

void list_clients_of_all_nodes(CommandContext& context, std::string lines_here) {
  const auto write = [lines_here = std::move(lines_here)](const Calls& calls, Session& session) {
    std::string lines = lines_here;
    for (const auto& call : calls) {
      // A node that is silent or busy is left out, like one that is down.
      if (!call->reply.has_value() || !call->reply->starts_with('$')) continue;
      const std::string_view text =
          std::string_view(*call->reply).substr(0, call->reply->size() - 2);
      lines += text.substr(text.find('\n') + 1);
    }
    session.writer().verbatim("txt", lines);
  };
  reply_late(context, {cluster_of(context.node).requests().ask_all(context.arguments),
                       election_timeout_ms(context.node), /*fenced=*/false, write});
}

// --- The client that an id names.

NodeId member_with_client(Node& node, uint64_t id) {
  // A client from before a standalone node grew has an id that names no node.
  if (node.sessions().contains(id)) return NodeId{0};
  const NodeId other = other_node_of_client(node.options().values(), id);
  return cluster_of(node).links().contains(other) ? other : NodeId{0};
}

bool pass_on_to_clients_node(CommandContext& context, uint64_t id) {
  NodeRequests& requests = cluster_of(context.node).requests();
  const NodeId member = member_with_client(context.node, id);
  if (member == NodeId{0} || requests.serves(context.session)) return false;
  if (cluster_of(context.node).ready_link(member) == nullptr) {
    context.reply.error(base::concat("TRYAGAIN The client belongs to node ", member.value(),
                                     ", which cannot be reached"));
  } else if (requests.pass_on(context, member) && context.session.inside.any()) {
    context.reply.integer(1);
  }
  return true;
}

}  // namespace kvorum::server
