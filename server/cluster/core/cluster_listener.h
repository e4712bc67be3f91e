// The events that Cluster reports to the code that forwards commands. Belongs to the loop.
#pragma once

#include "server/cluster/wire/peer_message.h"
#include "server/engine/session/session.h"
#include "storage/disk/types.h"

namespace kvorum::server {

class ClusterListener {
 public:
  // Commands, Replies, Relay, Gone, Recall or Received; its contents may be moved away. `from` is
  // the session of the peer that sent it.
  virtual void receive(Session& from, peer::Message& message) = 0;

  // --- What has changed.
  // The outgoing link to the peer is up, or is lost.
  virtual void link_ready(storage::NodeId peer) = 0;
  virtual void link_lost(storage::NodeId peer) = 0;
  // A peer's incoming connection has closed.
  virtual void peer_session_closed(const Session& session) = 0;
  // The leader, the term or this node's role has changed.
  virtual void leader_changed() = 0;
  // A snapshot takes the place of records that this node has not seen.
  virtual void records_skipped() = 0;
  // Other members have disabled commands that this node has taken so far.
  virtual void commands_disabled() = 0;

  // Replies for clients of the peer have not left yet, so its link is still needed.
  virtual bool owes_replies(storage::NodeId peer) const = 0;

 protected:
  ~ClusterListener() = default;
};

}  // namespace kvorum::server
