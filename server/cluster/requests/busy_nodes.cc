#include "server/cluster/requests/busy_nodes.h"

#include <utility>

namespace kvorum::server {

using storage::NodeId;

namespace {

peer::Busy::With busy_with(bool function) {
  return function ? peer::Busy::With::kFunction : peer::Busy::With::kScript;
}

}  // namespace

void BusyNodes::script_became_busy(NodeId client_node, bool function) {
  told_ = true;
  tell({busy_with(function), client_node});
}

void BusyNodes::script_ended() {
  if (std::exchange(told_, false)) tell({});
}

void BusyNodes::tell(const peer::Busy& busy) {
  for (const auto& [peer, link] : cluster_.links()) cluster_.send_to(peer, busy);
  host_.dialler(LinkKind::kPeer).flush_now();
}

void BusyNodes::receive(const Session& from, const peer::Busy& busy) {
  if (busy.with == peer::Busy::With::kNothing) {
    busy_.erase(from.peer);
    return;
  }
  busy_[from.peer] = busy;
  // Reads that wait for the leader's index are tried again, and refused.
  if (from.peer == cluster_.leader()) read_index_.wake_all();
}

const peer::Busy* BusyNodes::leaders_script() const {
  const auto row = busy_.find(cluster_.leader());
  return row == busy_.end() ? nullptr : &row->second;
}

NodeId BusyNodes::target_of_kill(bool function) const {
  NodeId target = is_linked(cluster_.leader()) ? cluster_.leader() : NodeId{0};
  int best = 0;
  for (const auto& [node, busy] : busy_) {
    const int rank =
        (busy.with == busy_with(function) ? 3 : 1) + (node == cluster_.leader() ? 1 : 0);
    if (rank <= best || !is_linked(node)) continue;
    best = rank;
    target = node;
  }
  return target;
}

}  // namespace kvorum::server
