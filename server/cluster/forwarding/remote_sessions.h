// The leader's half of forwarding: owns a RemoteClient for each forwarding client. Execution and
// link capacity are shared round-robin, so no client starves the others. Belongs to the loop.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/functional/function_ref.h"
#include "server/cluster/forwarding/remote_client.h"

namespace kvorum::server {

class RemoteSessions final : public SessionOwner {
 public:
  RemoteSessions(Node& node, const ClusterView& cluster, ForwardingLinks& links)
      : node_(node), cluster_(cluster), links_(links) {}

  void receive(const CommandOrigin& origin, peer::Commands commands);
  void receive(storage::NodeId from, const peer::Gone& gone);
  void receive(storage::NodeId from, const peer::Recall& recall);
  void receive(storage::NodeId from, const peer::Received& received);
  void link_ready(storage::NodeId follower);
  // Ends the follower's streams (remote_client.h), as replies in flight are lost.
  void link_lost(storage::NodeId follower);
  // Ends the streams that arrived on this connection, as commands in flight are lost.
  void peer_session_closed(const Session& closed);
  void leader_changed();
  void session_ready(Session& session) override { schedule(*session.proxy.client); }
  // Executes and relays.
  void end_turn();
  void tick();
  // Some client has more to do than end_turn() had time or room for.
  bool work_waits() const { return !scheduled_.empty(); }

  size_t size() const { return clients_.size(); }
  void for_each(absl::FunctionRef<void(Session&)> visit);
  // True if replies for the follower's clients have not been sent yet.
  bool owes_replies(storage::NodeId follower) const;
  // For a former leader: true once the followers have ended their streams, so all replies have
  // arrived.
  bool streams_ended() const { return clients_.empty(); }

 private:
  using Key = std::pair<storage::NodeId, uint64_t>;
  using Clients = absl::btree_map<Key, std::unique_ptr<RemoteClient>>;

  Clients::iterator end(Clients::iterator row);
  template <class Predicate>
  void end_where(const Predicate& over);
  void schedule(RemoteClient& client);
  size_t prefetch_keys(size_t next);
  bool may_pause_reply(const Key& key);

  Node& node_;
  const ClusterView& cluster_;
  ForwardingLinks& links_;
  Clients clients_;
  std::vector<Key> scheduled_;      // have something to do
  std::vector<Key> paused_;         // see may_pause_reply()
  storage::Lsn membership_lsn_{0};  // at the last tick
};

}  // namespace kvorum::server
