#include "server/cluster/forwarding/busy_leader.h"

#include <algorithm>
#include <string>

#include "server/cluster/core/cluster_of.h"
#include "server/cluster/forwarding/route.h"
#include "server/engine/command/command_traits.h"
#include "server/engine/interfaces/script_interface.h"
#include "server/engine/node.h"

namespace kvorum::server {

namespace {

bool reads_or_runs_reads(const Session& session, const Command& command) {
  if (!(command.flags & command_flag::kExec)) return reads(command);
  return std::ranges::any_of(session.multi.queued,
                             [](const QueuedCommand& queued) { return reads(*queued.command); });
}

bool needs_busy_leader(Node& node, Forwarder& forwarder, const peer::Busy& script, Session& session,
                       const Command& command, resp::Arguments arguments) {
  using namespace command_flag;
  // A program that has started a script asks with PING whether it has become busy.
  if (&command == node.commands().find("ping")) {
    return script.client_node == cluster_of(node).identity().node;
  }
  if (node.consistency_of(session) == Consistency::kLinearizable &&
      reads_or_runs_reads(session, command)) {
    return true;
  }
  const Route route = route_of(node, forwarder, session, command, arguments);
  if (route == Route::kLeader || route == Route::kIndexed) return true;
  if (route != Route::kHere || !session.multi.open) return false;
  // As in Redis, a write is refused when it is queued, and the EXEC that follows says why. A script
  // may turn out to only read.
  if (command.flags & kExec) return session.multi.broken;
  return (command.flags & (kWrite | kScript)) == kWrite;
}

}  // namespace

std::optional<Placement> place_while_leader_is_busy(Node& node, Forwarder& forwarder,
                                                    const peer::Busy& script, Session& session,
                                                    const Command& command,
                                                    resp::Arguments arguments) {
  // FUNCTION STATS counts as a read, but asks the busy leader by itself.
  const bool allowed = (command.flags & command_flag::kAllowBusy) != 0;
  if (allowed ? !reads(command)
              : !needs_busy_leader(node, forwarder, script, session, command, arguments))
    return std::nullopt;
  if (session.forwarding.commands != 0)
    return Placement{Placement::Kind::kRetryLater};  // replies in order
  if (allowed) return Placement{Placement::Kind::kHere};
  const bool function = script.with == peer::Busy::With::kFunction;
  return Placement{Placement::Kind::kRefused, function ? kBusyWithFunction : kBusyWithScript};
}

}  // namespace kvorum::server
