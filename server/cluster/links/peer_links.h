// This node's outgoing connections ("links"), one for each peer, and each peer's reply to HELLO.
// Belongs to the loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/cluster/links/peer_link.h"
#include "server/cluster/wire/peer_message.h"
#include "server/engine/host/host.h"

namespace kvorum::server {

class PeerLinks {
 public:
  using Map = std::map<storage::NodeId, std::unique_ptr<PeerLink>>;
  // See PeerLink::Events.
  struct Events {
    std::function<peer::Hello()> our_hello;
    std::function<void(storage::NodeId peer, const peer::Hello& hello)> ready;
    std::function<void(storage::NodeId peer, std::string_view error)> refused;
    std::function<void(storage::NodeId peer)> lost;
    std::function<void()> room;
    std::function<Secrets()> secrets = nullptr;
    std::function<absl::Status(const peer::Hello& theirs)> check = nullptr;
  };

  PeerLinks(Host& host, Events events) : host_(host), events_(std::move(events)) {}

  // Does nothing for this node, or if the peer has a link.
  void open(storage::NodeId peer, std::vector<std::string> addresses);
  // Removes the link and reports it as lost. The peer is not dialled again.
  void drop(storage::NodeId peer);
  void tick(int64_t now_us);
  // Call when this node's identity has changed: all links reconnect with the new HELLO.
  void renew_hello();
  // Updates the HELLO for future connections, without reconnecting.
  void renew_next_hello();

  const Map& all() const { return links_; }
  // Null: the peer has no link.
  PeerLink* find(storage::NodeId peer) const {
    const auto link = links_.find(peer);
    return link == links_.end() ? nullptr : link->second.get();
  }
  // The peer's answer to HELLO; null: its link is not up.
  const peer::Hello* hello_of(storage::NodeId peer) const {
    const auto hello = hellos_.find(peer);
    return hello == hellos_.end() ? nullptr : &hello->second;
  }
  // Updates a peer's cluster identity from its incoming HELLO: it may have joined since we dialled.
  void note_incarnation(const peer::Hello& theirs);

 private:
  void lost(storage::NodeId peer);

  Host& host_;
  const Events events_;
  Map links_;
  std::map<storage::NodeId, peer::Hello> hellos_;  // of peers whose link is up
};

}  // namespace kvorum::server
