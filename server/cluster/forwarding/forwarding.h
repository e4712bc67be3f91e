// Clients can send any command to any node: commands that only the leader may execute are forwarded
// to it, and their replies come back. This joins the two halves: Forwarder on the follower,
// RemoteSessions on the leader. Belongs to the loop.
#pragma once

#include <utility>

#include "server/cluster/forwarding/forwarder.h"
#include "server/cluster/forwarding/forwarding_links.h"
#include "server/cluster/forwarding/remote_sessions.h"

namespace kvorum::server {

class Forwarding {
 public:
  explicit Forwarding(Node& node)
      : node_(node), links_(node), forwarder_(node, links_), remote_sessions_(node, links_) {}

  // For dispatch.
  Forwarder& forwarder() { return forwarder_; }
  RemoteSessions& remote_sessions() { return remote_sessions_; }
  // The session was waiting for something that only a leader knows, and this node is no longer the
  // leader: the next one will be asked. `silent`: its reply is dropped.
  void wait_elsewhere(Session& session, Blocked wait, bool silent);

  // --- Messages, from the peer whose session they came on.
  void receive(Session& from, peer::Commands commands) {
    remote_sessions_.receive({from.peer, from.id, from.address, false}, std::move(commands));
  }
  void receive(Session& from, const peer::Forward& forward) {
    remote_sessions_.receive({from.peer, from.id, from.address, true}, peer::commands_of(forward));
  }
  void receive(Session& from, const peer::Replies& replies) {
    forwarder_.receive(from.peer, replies);
  }
  void receive(Session& from, const peer::Relay& relay) { forwarder_.receive(from.peer, relay); }
  void receive(Session& from, const peer::Gone& gone) { remote_sessions_.receive(from.peer, gone); }
  void receive(Session& from, const peer::Recall& recall) {
    remote_sessions_.receive(from.peer, recall);
  }

  // --- What has changed.
  // Our own link to the peer.
  void link_ready(storage::NodeId peer) { remote_sessions_.link_ready(peer); }
  void link_lost(storage::NodeId peer) {
    forwarder_.connection_lost(peer);
    remote_sessions_.link_lost(peer);
  }
  // The connection on which the peer's messages came.
  void peer_session_closed(const Session& session) {
    forwarder_.connection_lost(session.peer);
    remote_sessions_.peer_session_closed(session);
  }
  // Leader, term or role.
  void leader_changed() {
    forwarder_.leader_changed();
    remote_sessions_.leader_changed();
  }
  // A client's session, or a remote one, is about to go.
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

  Node& node_;
  ForwardingLinks links_;
  Forwarder forwarder_;
  RemoteSessions remote_sessions_;
};

}  // namespace kvorum::server
