// Applies CLIENT PAUSE and UNPAUSE to all nodes. A pause is not logged, so it needs no leader and
// no disk: nodes exchange their state when it changes and when a link comes up. Commands are
// ordered by stamps: the current time, raised above every stamp that the node has seen. Belongs to
// the loop.
#pragma once

#include <cstdint>

#include "server/cluster/requests/node_requests.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/turn_clock.h"
#include "server/engine/session/client_pause.h"

namespace kvorum::server {

class ClusterPause {
 public:
  ClusterPause(const ClusterView& cluster, NodeRequests& requests, const TurnClock& clock,
               ClientPause& client_pause)
      : cluster_(cluster), requests_(requests), clock_(clock), client_pause_(client_pause) {}

  // Both return the confirmations that the connected nodes will send.
  [[nodiscard]] NodeRequests::Calls pause(ClientPause::Mode mode, int64_t for_us);
  [[nodiscard]] NodeRequests::Calls unpause();
  // True if a majority of the voters has confirmed, so that every later leader hears of the pause.
  // If not, adds the calls of nodes that have connected since.
  [[nodiscard]] bool has_reached_majority(NodeRequests::Calls& calls);

  void receive(const Session& from, const peer::Pause& told);
  void link_ready(storage::NodeId peer) { tell(peer); }

 private:
  void tell(storage::NodeId peer);
  int64_t next_stamp() const;
  void hold(ClientPause::Mode mode, int64_t for_us);
  void release();
  peer::Pause message(uint64_t number) const;
  // Adds a call for each connected node that has none.
  NodeRequests::Calls tell_all(NodeRequests::Calls calls = {});

  const ClusterView& cluster_;
  NodeRequests& requests_;
  const TurnClock& clock_;
  ClientPause& client_pause_;
  ClientPause pause_;  // client_pause_ also has DEBUG SLEEP, which is for one node
  int64_t begun_ = 0;  // stamp of the newest pause
  int64_t ended_ = 0;  // the pauses up to this stamp are over
};

}  // namespace kvorum::server
