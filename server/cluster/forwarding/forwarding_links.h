// How the two halves of forwarding reach each other: over the link to a peer, or through a queue
// when this node has become the leader itself. So commands that were under way at a failover take
// the same path whoever leads afterwards. Belongs to the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "server/cluster/view/cluster_view.h"
#include "server/cluster/wire/peer_message.h"

namespace kvorum::server {

class ForwardingLinks {
 public:
  explicit ForwardingLinks(const ClusterView& cluster) : cluster_(cluster) {}

  bool is_self(storage::NodeId node) const;
  bool up(storage::NodeId node) const;
  // REQUIRES: up(node).
  uint32_t version(storage::NodeId node) const;

  // It is up, and has room.
  bool takes_commands(storage::NodeId leader) const;
  bool takes_replies(storage::NodeId follower) const;
  // These do nothing unless it is up.
  void send_to_leader(storage::NodeId leader, peer::Message message);
  void send_to_follower(storage::NodeId follower, peer::Message message);

  // The oldest message of this node to itself.
  std::optional<peer::Message> take_own();
  bool any_own() const { return !own_.empty(); }

 private:
  const ClusterView& cluster_;
  std::deque<peer::Message> own_;
};

}  // namespace kvorum::server
