#include "server/cluster/links/peer_links.h"

namespace kvorum::server {

using storage::NodeId;

void PeerLinks::open(NodeId peer, std::vector<std::string> addresses) {
  peer::Hello ours = events_.our_hello();
  if (peer == ours.node || links_.contains(peer)) return;
  PeerLink::Events events;
  events.ready = [this, peer](const peer::Hello& hello) {
    hellos_[peer] = hello;
    events_.ready(peer, hello);
  };
  events.refused = [this, peer](std::string_view error) { events_.refused(peer, error); };
  events.lost = [this, peer] { lost(peer); };
  events.secrets = events_.secrets;
  events.check = events_.check;
  events.room = events_.room;
  links_[peer] = std::make_unique<PeerLink>(
      host_, PeerLink::Identity{std::move(ours), peer, std::move(addresses)}, std::move(events));
}

void PeerLinks::drop(NodeId peer) {
  links_.erase(peer);
  lost(peer);
}

void PeerLinks::lost(NodeId peer) {
  hellos_.erase(peer);
  events_.lost(peer);
}

void PeerLinks::tick(int64_t now_us) {
  for (const auto& [peer, link] : links_) link->tick(now_us);
}

void PeerLinks::renew_hello() {
  for (const auto& [peer, link] : links_) link->set_hello(events_.our_hello());
}

void PeerLinks::renew_next_hello() {
  for (const auto& [peer, link] : links_) link->set_next_hello(events_.our_hello());
}

void PeerLinks::note_incarnation(const peer::Hello& theirs) {
  const auto known_as = hellos_.find(theirs.node);
  if (known_as != hellos_.end() && known_as->second.instance == theirs.instance) {
    known_as->second.incarnation = theirs.incarnation;
  }
}

}  // namespace kvorum::server
