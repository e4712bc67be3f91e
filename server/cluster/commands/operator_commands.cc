// The parts of SCRIPT, FUNCTION and SHUTDOWN that concern other nodes.
#include <algorithm>

#include "server/cluster/commands/handlers.h"
#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/remote_client.h"
#include "server/engine/node.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

// A transaction cannot wait for the answer, and another node's request goes no further.
bool may_wait_for_node(CommandContext& context, NodeId node) {
  const NodeRequests& requests = cluster_of(context.node).requests();
  return cluster_of(context.node).ready_link(node) != nullptr &&
         !requests.serves(context.session) && !context.session.inside.any();
}

}  // namespace

bool pass_on_script_kill(CommandContext& context, bool function) {
  Cluster& cluster = cluster_of(context.node);
  const NodeId target = cluster.busy_nodes().target_of_kill(function);
  if (!may_wait_for_node(context, target)) return false;
  // Allow more time: a script that has just begun sees the request only once it counts as busy.
  cluster.requests().pass_on(context, target,
                             context.node.options().values().busy_reply_threshold_ms);
  return true;
}

bool pass_on_to_busy_leader(CommandContext& context) {
  Cluster& cluster = cluster_of(context.node);
  if (!cluster.busy_nodes().leader_is_busy() || !may_wait_for_node(context, cluster.leader())) {
    return false;
  }
  cluster.requests().pass_on(context, cluster.leader());
  return true;
}

bool majority_needs_node(Node& node) {
  const Cluster& cluster = cluster_of(node);
  if (!cluster.started() || cluster.removed() || !cluster.replica().is_voter()) return false;
  size_t others = 0;
  for (const NodeId voter : cluster.membership().voters()) {
    if (cluster.ready_link(voter) != nullptr) ++others;
  }
  // A leader also knows of voters that are connected but silent.
  if (cluster.leads()) others = std::min(others, cluster.replica().reachable_voters() - 1);
  return node.cluster_status().members > 1 && others <= cluster.voters() / 2;
}

void tell_script_busy(CommandContext& context, bool function) {
  Cluster& cluster = cluster_of(context.node);
  const RemoteClient* remote = context.session.proxy.client;
  cluster.busy_nodes().script_became_busy(
      remote != nullptr ? remote->follower : cluster.identity().node, function);
}

void tell_script_ended(Node& node) { cluster_of(node).busy_nodes().script_ended(); }

}  // namespace kvorum::server
