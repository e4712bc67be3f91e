// Tells the node what happens on the connections that it has dialled. Loop thread only.
#pragma once

#include <memory>
#include <string_view>

#include "server/engine/node.h"
#include "server/shell/net/peer_connection.h"

namespace kvorum::server {

class NodePeerEvents final : public PeerEvents {
 public:
  // `node` is set before the first event.
  explicit NodePeerEvents(const std::unique_ptr<Node>& node) : node_(node) {}

  void peer_connected(storage::NodeId peer) override { node().peer_connected(peer); }
  void peer_received(storage::NodeId peer, std::string_view bytes) override {
    node().peer_received(peer, bytes);
  }
  void peer_sent(storage::NodeId peer) override { node().peer_sent(peer); }
  void peer_closed(storage::NodeId peer, std::string_view reason) override {
    node().peer_closed(peer, reason);
  }

 private:
  // Refreshes the clock first: what arrives must not be judged by a time before its arrival.
  Node& node() {
    node_->refresh_clock();
    return *node_;
  }

  const std::unique_ptr<Node>& node_;
};

}  // namespace kvorum::server
