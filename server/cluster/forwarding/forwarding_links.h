// The transport between Forwarder and RemoteSessions: the link to a peer, or a local queue if this
// node has become the leader. So commands in flight at a failover take the same code path whichever
// node wins. Belongs to the loop.
#pragma once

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
  // False if the node is known to run a build without CallReport::Note.
  bool has_call_notes(storage::NodeId node) const;

  // True if the link is up and its send queue has room.
  bool takes_commands(storage::NodeId leader) const;
  bool takes_replies(storage::NodeId follower) const;
  // Both drop the message if the link is down.
  void send_to_leader(storage::NodeId leader, peer::Message message);
  void send_to_follower(storage::NodeId follower, peer::Message message);

  // Pops the oldest message that this node has sent to itself.
  std::optional<peer::Message> take_own();
  bool any_own() const { return !own_.empty(); }

 private:
  const ClusterView& cluster_;
  std::deque<peer::Message> own_;
  size_t own_reply_bytes_ = 0;  // since own_ was last empty
};

}  // namespace kvorum::server
