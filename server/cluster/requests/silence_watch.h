// Replaces connections between nodes that stay open but deliver nothing, as behind a broken proxy.
// TCP does not notice that. Only the receiver can, and only the sender can dial again. So a node
// that hears nothing from a peer asks it to. docs/internals/replication.md, Silent connections.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <map>

#include "server/cluster/requests/node_requests.h"
#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/turn_clock.h"

namespace kvorum::server {

class SilenceWatch {
 public:
  SilenceWatch(const ClusterView& cluster, NodeRequests& requests, const TurnClock& clock)
      : cluster_(cluster), requests_(requests), clock_(clock) {}

  // Call it for every message of a peer, and for its HELLO.
  void heard(storage::NodeId node);
  void link_ready(storage::NodeId node);
  // Call it for every request. NodeRequests answers it.
  void receive(storage::NodeId from, const peer::Request& request);
  void tick();

 private:
  // All times are TurnClock::patience_us(), so a stall of this node is not the peer's silence.
  struct Contact {
    int64_t silent_since_us = 0;
    int64_t asked_us = 0;
    int64_t linked_us = 0;
    int64_t checked_us = 0;         // when the link was last seen up
    bool redialled = false;         // during this silence
    bool redial_requested = false;  // the peer hears nothing on our present link
  };

  int64_t limit_us() const;
  void check(storage::NodeId node, Contact& contact, PeerLink& link);

  const ClusterView& cluster_;
  NodeRequests& requests_;
  const TurnClock& clock_;
  std::map<storage::NodeId, Contact> contacts_;
};

}  // namespace kvorum::server
