// Clients can send any command to any node: commands that only the leader may execute are forwarded
// to it, and their replies come back. This joins the two halves: Forwarder on the follower,
// RemoteSessions on the leader. Belongs to the loop.
#pragma once

#include <utility>

#include "server/cluster/forwarder.h"
#include "server/cluster/remote_sessions.h"

namespace kvorum::server {

class Forwarding {
 public:
  explicit Forwarding(Node& node) : forwarder_(node), remote_sessions_(node) {}

  // For dispatch.
  Forwarder& forwarder() { return forwarder_; }
  // The session was waiting for something that only a leader knows, and this node is no longer the
  // leader: the next one will be asked. `silent`: its reply is dropped.
  void wait_elsewhere(Session& session, Blocked wait, bool silent) {
    if (session.remote != nullptr) {
      remote_sessions_.give_back_wait(*session.remote);
    } else {
      forwarder_.take_wait(session, std::move(wait), silent);
    }
  }
  const RemoteSessions& remote_sessions() const { return remote_sessions_; }

  // --- Messages, from the peer whose session they came on.
  void receive(Session& from, peer::Forward forward) {
    remote_sessions_.receive(from, std::move(forward));
  }
  void receive(Session& from, const peer::Relay& relay) { forwarder_.receive(from.peer, relay); }
  void receive(Session& from, const peer::Gone& gone) { remote_sessions_.receive(from, gone); }
  void receive(Session& from, const peer::Recall& recall) {
    remote_sessions_.receive(from, recall);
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
  void end_turn() {
    forwarder_.end_turn();
    remote_sessions_.end_turn();
  }
  void tick() { forwarder_.tick(); }

 private:
  Forwarder forwarder_;
  RemoteSessions remote_sessions_;
};

}  // namespace kvorum::server
