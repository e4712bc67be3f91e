// Which nodes a script keeps busy. Each tells the others when that begins and when it ends, so that
// they know where SCRIPT KILL has to go, and refuse what a busy leader would only hold. Belongs to
// the loop.
#pragma once

#include <map>
#include <optional>

#include "server/cluster/wire/peer_message.h"
#include "server/engine/session/cluster_interface.h"

namespace kvorum::server {

class BusyNodes {
 public:
  explicit BusyNodes(Node& node) : node_(node) {}

  // --- This node. Both only send, so they may be called in the middle of the script.
  void script_became_busy(const Session& running, bool function);
  void script_ended();

  // --- The others.
  void receive(const Session& from, const peer::Busy& busy);
  // Either connection: the news that its script has ended may be lost.
  void connection_lost(storage::NodeId peer) { busy_.erase(peer); }

  bool leader_is_busy() const { return !busy_.empty() && leaders_script() != nullptr; }
  // Where SCRIPT KILL or FUNCTION KILL goes: to a node that is busy with that kind, the leader
  // first; else to any busy node; else to the leader, whose script may not have run for long yet.
  // 0: there is nobody to ask.
  storage::NodeId target_of_kill(bool function) const;
  // Refuses a command with -BUSY if it needs the leader. nullopt: it is placed as usual. REQUIRES:
  // leader_is_busy().
  std::optional<Placement> place(Session& session, const Command& command,
                                 resp::Arguments arguments) const;

 private:
  const peer::Busy* leaders_script() const;
  bool refuses(Session& session, const Command& command, resp::Arguments arguments) const;
  void tell(const peer::Busy& busy);

  Node& node_;
  bool told_ = false;  // that this node is busy
  std::map<storage::NodeId, peer::Busy> busy_;
};

}  // namespace kvorum::server
