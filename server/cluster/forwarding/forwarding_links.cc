#include "server/cluster/forwarding/forwarding_links.h"

#include <algorithm>
#include <utility>

namespace kvorum::server {

using storage::NodeId;

bool ForwardingLinks::is_self(NodeId node) const { return node == cluster_.identity().node; }

bool ForwardingLinks::up(NodeId node) const {
  return is_self(node) || cluster_.ready_link(node) != nullptr;
}

uint32_t ForwardingLinks::version(NodeId node) const {
  // The upgrade tests' stand-in claims an old version, but takes only today's messages from itself.
  if (is_self(node)) return std::max(storage::newest_version(), peer::Commands::kSince);
  return cluster_.ready_link(node)->version();
}

bool ForwardingLinks::takes_commands(NodeId leader) const {
  const PeerLink* link = cluster_.ready_link(leader);
  return link == nullptr ? is_self(leader) : !link->full();
}

bool ForwardingLinks::takes_replies(NodeId follower) const {
  const PeerLink* link = cluster_.ready_link(follower);
  if (link == nullptr) return is_self(follower);
  return link->version() >= peer::Replies::kSince ? !link->replies_full() : !link->full();
}

void ForwardingLinks::send_to_leader(NodeId leader, peer::Message message) {
  if (is_self(leader)) return own_.push_back(std::move(message));
  if (PeerLink* link = cluster_.ready_link(leader)) link->send_bulk(message);
}

void ForwardingLinks::send_to_follower(NodeId follower, peer::Message message) {
  if (is_self(follower)) return own_.push_back(std::move(message));
  PeerLink* link = cluster_.ready_link(follower);
  if (link == nullptr) return;
  // An older build gets each reply whole, and only the bulk queue can send long messages.
  if (link->version() < peer::Replies::kSince) return link->send_bulk(message);
  link->send_reply(message);
}

std::optional<peer::Message> ForwardingLinks::take_own() {
  if (own_.empty()) return std::nullopt;
  peer::Message message = std::move(own_.front());
  own_.pop_front();
  return message;
}

}  // namespace kvorum::server
