// Clients can send any command to any node: commands that only the leader may execute are forwarded
// to it, and their replies come back. This joins the two halves: Forwarder on the follower,
// RemoteSessions on the leader. Belongs to the loop.
#pragma once

#include <utility>

#include "server/cluster/core/cluster_listener.h"
#include "server/cluster/forwarding/forwarder.h"
#include "server/cluster/forwarding/forwarding_links.h"
#include "server/cluster/forwarding/remote_sessions.h"
#include "server/cluster/leadership/read_index.h"
#include "server/cluster/view/cluster_view.h"

namespace kvorum::server {

class Forwarding final : public ClusterListener {
 public:
  Forwarding(Node& node, const ClusterView& cluster, ReadIndex& read_index)
      : cluster_(cluster),
        links_(cluster),
        forwarder_(node, cluster, read_index, links_),
        remote_sessions_(node, cluster, links_) {}

  // For dispatch.
  Forwarder& forwarder() { return forwarder_; }
  RemoteSessions& remote_sessions() { return remote_sessions_; }
  // Forwards a command that has blocked here and now needs the leader, for example after this node
  // has lost leadership. `silent`: its reply is dropped.
  void wait_elsewhere(Session& session, Blocked wait, bool silent);

  // --- ClusterListener.
  void receive(Session& from, peer::Message& message) override {
    dispatch({from.peer, from.id}, message);
  }
  void link_ready(storage::NodeId peer) override { remote_sessions_.link_ready(peer); }
  void link_lost(storage::NodeId peer) override {
    forwarder_.connection_lost(peer);
    remote_sessions_.link_lost(peer);
  }
  void peer_session_closed(const Session& session) override {
    forwarder_.connection_lost(session.peer);
    remote_sessions_.peer_session_closed(session);
  }
  void leader_changed() override {
    forwarder_.leader_changed();
    remote_sessions_.leader_changed();
  }
  void records_skipped() override { forwarder_.records_skipped(); }
  void commands_disabled() override { forwarder_.commands_disabled(); }
  bool owes_replies(storage::NodeId peer) const override {
    return remote_sessions_.owes_replies(peer);
  }

  // Call before a local or remote client's session is destroyed.
  void session_closed(Session& session) { forwarder_.session_closed(session); }

  // --- Time.
  void end_turn();
  void tick() {
    forwarder_.tick();
    remote_sessions_.tick();
  }
  bool work_waits() const {
    return forwarder_.work_waits() || remote_sessions_.work_waits() || links_.any_own();
  }

 private:
  void receive_own_messages();
  void dispatch(CommandOrigin origin, peer::Message& message);

  const ClusterView& cluster_;
  ForwardingLinks links_;
  Forwarder forwarder_;
  RemoteSessions remote_sessions_;
};

// Like cluster_of() (core/cluster_of.h). REQUIRES: the node was made with make_cluster().
Forwarding& forwarding_of(Node& node);

}  // namespace kvorum::server
