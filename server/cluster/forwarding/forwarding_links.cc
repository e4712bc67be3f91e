#include "server/cluster/forwarding/forwarding_links.h"

#include <utility>
#include <variant>

#include "storage/disk/cluster_version.h"

namespace kvorum::server {

using storage::NodeId;

bool ForwardingLinks::is_self(NodeId node) const { return node == cluster_.identity().node; }

bool ForwardingLinks::up(NodeId node) const {
  return is_self(node) || cluster_.ready_link(node) != nullptr;
}

bool ForwardingLinks::has_call_notes(NodeId node) const {
  const PeerLink* link = cluster_.ready_link(node);
  return link == nullptr || link->version() >= storage::kCallNotesVersion;
}

bool ForwardingLinks::takes_commands(NodeId leader) const {
  const PeerLink* link = cluster_.ready_link(leader);
  return link == nullptr ? is_self(leader) : !link->full();
}

bool ForwardingLinks::takes_replies(NodeId follower) const {
  constexpr size_t kMostOwnReplyBytes = 1 << 20;
  const PeerLink* link = cluster_.ready_link(follower);
  if (link != nullptr) return !link->replies_full();
  return is_self(follower) && own_reply_bytes_ < kMostOwnReplyBytes;
}

void ForwardingLinks::send_to_leader(NodeId leader, peer::Message message) {
  if (is_self(leader)) return own_.push_back(std::move(message));
  if (PeerLink* link = cluster_.ready_link(leader)) link->send_bulk(message);
}

void ForwardingLinks::send_to_follower(NodeId follower, peer::Message message) {
  if (is_self(follower)) {
    if (const auto* replies = std::get_if<peer::Replies>(&message))
      own_reply_bytes_ += replies->bytes.size();
    return own_.push_back(std::move(message));
  }
  if (PeerLink* link = cluster_.ready_link(follower)) link->send_reply(message);
}

std::optional<peer::Message> ForwardingLinks::take_own() {
  if (own_.empty()) return std::nullopt;
  peer::Message message = std::move(own_.front());
  own_.pop_front();
  if (own_.empty()) own_reply_bytes_ = 0;
  return message;
}

}  // namespace kvorum::server
