#include "server/cluster/requests/busy_nodes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "server/cluster/core/cluster.h"
#include "server/cluster/forwarding/remote_client.h"
#include "server/cluster/forwarding/route.h"
#include "server/engine/node.h"
#include "server/engine/session/command_traits.h"
#include "server/engine/session/script_interface.h"

namespace kvorum::server {

using storage::NodeId;

namespace {

peer::Busy::With busy_with(bool function) {
  return function ? peer::Busy::With::kFunction : peer::Busy::With::kScript;
}

bool reads_or_runs_reads(const Session& session, const Command& command) {
  if (!(command.flags & command_flag::kExec)) return reads(command);
  return std::ranges::any_of(session.queued,
                             [](const QueuedCommand& queued) { return reads(*queued.command); });
}

}  // namespace

void BusyNodes::script_became_busy(const Session& running, bool function) {
  told_ = true;
  tell({busy_with(function),
        running.remote != nullptr ? running.remote->follower : node_.cluster().identity().node});
}

void BusyNodes::script_ended() {
  if (std::exchange(told_, false)) tell({});
}

void BusyNodes::tell(const peer::Busy& busy) {
  Cluster& cluster = node_.cluster();
  for (const auto& [peer, link] : cluster.links()) {
    if (cluster.requests().link_to(peer) != nullptr) link->send(busy);
  }
  node_.host().flush_peers();
}

void BusyNodes::receive(const Session& from, const peer::Busy& busy) {
  if (busy.with == peer::Busy::With::kNothing) {
    busy_.erase(from.peer);
    return;
  }
  busy_[from.peer] = busy;
  // Reads that wait for the leader's index are tried again, and refused.
  if (from.peer == node_.cluster().leader()) node_.cluster().read_index().wake_all();
}

const peer::Busy* BusyNodes::leaders_script() const {
  const auto row = busy_.find(node_.cluster().leader());
  return row == busy_.end() ? nullptr : &row->second;
}

NodeId BusyNodes::target_of_kill(bool function) const {
  Cluster& cluster = node_.cluster();
  const auto reachable = [&](NodeId node) { return cluster.requests().link_to(node) != nullptr; };
  NodeId target = reachable(cluster.leader()) ? cluster.leader() : NodeId{0};
  int best = 0;
  for (const auto& [node, busy] : busy_) {
    const int rank =
        (busy.with == busy_with(function) ? 3 : 1) + (node == cluster.leader() ? 1 : 0);
    if (rank <= best || !reachable(node)) continue;
    best = rank;
    target = node;
  }
  return target;
}

std::optional<Placement> BusyNodes::place(Session& session, const Command& command,
                                          resp::Arguments arguments) const {
  // FUNCTION STATS counts as a read, but asks the busy leader by itself.
  const bool allowed = (command.flags & command_flag::kAllowBusy) != 0;
  if (allowed ? !reads(command) : !refuses(session, command, arguments)) return std::nullopt;
  if (session.forwarded != 0) return Placement{Placement::Kind::kRetryLater};  // replies in order
  if (allowed) return Placement{Placement::Kind::kHere};
  const bool function = leaders_script()->with == peer::Busy::With::kFunction;
  return Placement{Placement::Kind::kRefused,
                   std::string(function ? kBusyWithFunction : kBusyWithScript)};
}

bool BusyNodes::refuses(Session& session, const Command& command, resp::Arguments arguments) const {
  using namespace command_flag;
  // A program that has started a script asks with PING whether it has become busy.
  if (&command == node_.dispatch().find("ping")) {
    return leaders_script()->client_node == node_.cluster().identity().node;
  }
  if (node_.consistency_of(session) == Consistency::kLinearizable &&
      reads_or_runs_reads(session, command)) {
    return true;
  }
  const Route route = route_of(node_, session, command, arguments);
  if (route == Route::kLeader || route == Route::kIndexed) return true;
  if (route != Route::kHere || !session.in_transaction) return false;
  // As in Redis, a write is refused when it is queued, and the EXEC that follows says why. A script
  // may turn out to only read.
  if (command.flags & kExec) return session.transaction_broken;
  return (command.flags & (kWrite | kScript)) == kWrite;
}

}  // namespace kvorum::server
