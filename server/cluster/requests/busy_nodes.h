// Tracks which nodes are busy with a long script. Each node announces the start and end of that
// state, so that the others can route SCRIPT KILL and reply -BUSY on behalf of a busy leader.
// Belongs to the loop.
#pragma once

#include <map>

#include "server/cluster/leadership/read_index.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"
#include "server/engine/session/session.h"

namespace kvorum::server {

class BusyNodes {
 public:
  BusyNodes(const ClusterView& cluster, Host& host, ReadIndex& read_index)
      : cluster_(cluster), host_(host), read_index_(read_index) {}

  // --- This node. Both only send, so they may be called in the middle of the script.
  // `client_node`: the node of the client that started the script.
  void script_became_busy(storage::NodeId client_node, bool function);
  void script_ended();

  // --- The others.
  void receive(const Session& from, const peer::Busy& busy);
  // Forgets that the peer is busy: the announcement of its script's end may be lost.
  void connection_lost(storage::NodeId peer) { busy_.erase(peer); }

  bool leader_is_busy() const { return !busy_.empty() && leaders_script() != nullptr; }
  // Null: the leader is not busy.
  const peer::Busy* leaders_script() const;
  // Where SCRIPT KILL or FUNCTION KILL goes: to a node that is busy with that kind, the leader
  // first; else to any busy node; else to the leader, whose script may not have run for long yet.
  // 0: there is nobody to ask.
  storage::NodeId target_of_kill(bool function) const;

 private:
  bool is_linked(storage::NodeId node) const { return cluster_.ready_link(node) != nullptr; }
  void tell(const peer::Busy& busy);

  const ClusterView& cluster_;
  Host& host_;
  ReadIndex& read_index_;
  bool told_ = false;  // the peers were told that this node is busy
  std::map<storage::NodeId, peer::Busy> busy_;
};

}  // namespace kvorum::server
