#include "server/cluster/commands/late_reply.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/forwarding.h"
#include "server/engine/node.h"
#include "server/engine/persistence/cluster_storage.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

namespace {

// A standalone node shows a write as soon as it has executed it. A leader that runs a long script
// cannot answer, and an operator may have to end that script.
bool needs_fence(Node& node) {
  const ClusterStatus& status = node.cluster_status();
  if (!status.started) return node.cluster_interface().storage().has_peers();
  return status.members > 1 && !cluster_of(node).busy_nodes().leader_is_busy();
}

bool can_fence(Node& node) {
  const Cluster& cluster = cluster_of(node);
  return cluster.started() && !cluster.outage() && !cluster.removed();
}

}  // namespace

void reply_late(CommandContext& context, LateReply late) {
  Node& node = context.node;
  if (context.session.inside.any() || context.session.closing())
    return late.write_reply({}, context.session);
  const int64_t answer_deadline_us = node.clock().monotonic_us() + 1000 * late.answer_timeout_ms;
  const int64_t fence_deadline_us =
      node.clock().patience_us() +
      1000 * (late.answer_timeout_ms + node.options().values().write_timeout_ms);
  std::shared_ptr<CommitFences::Fence> fence;
  // Before its first leader, this node's own clients have written nothing.
  late.fenced &= late.write_failure || cluster_of(node).leader_watch().has_had_leader();
  late.fenced &= needs_fence(node);
  if (late.fenced && can_fence(node)) fence = forwarding_of(node).forwarder().begin_fence();
  auto blocked = std::make_unique<Blocked>();
  blocked->unblockable = false;
  blocked->try_finish = [&node, late = std::move(late), fence, answer_deadline_us,
                         fence_deadline_us](Session& session) mutable {
    const bool answered = std::ranges::all_of(late.calls, &NodeRequests::Call::over);
    const bool fenced = late.fenced && needs_fence(node);
    const bool fails = fenced && (fence == nullptr || !can_fence(node) ||
                                  node.clock().patience_us() >= fence_deadline_us);
    if (fails && late.write_failure) {
      late.write_failure(session);
      return true;
    }
    if (!answered && node.clock().monotonic_us() < answer_deadline_us) return false;
    if (fenced && !fails) {
      if (late.has_enough_answers && !late.has_enough_answers(late.calls)) return false;
      if (!forwarding_of(node).forwarder().fences().has_passed(*fence)) return false;
      session.reads.see(node.log().commit());
    }
    late.write_reply(late.calls, session);
    return true;
  };
  if (!blocked->try_finish(context.session))
    node.waits().block(context.session, std::move(blocked));
}

}  // namespace kvorum::server
