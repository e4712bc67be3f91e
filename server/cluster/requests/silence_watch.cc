#include "server/cluster/requests/silence_watch.h"

#include <algorithm>
#include <string_view>
#include <tuple>
#include <utility>

namespace kvorum::server {

using storage::NodeId;

namespace {

// Twice as long as TCP waits for a machine that is gone.
constexpr int64_t kShortestSilenceLimitUs = 10'000'000;
// No build executes these requests. But each answers with an error, and any answer will do.
constexpr std::string_view kPingRequest = "PING";
constexpr std::string_view kRedialRequest = "REDIAL";

}  // namespace

int64_t SilenceWatch::limit_us() const {
  if (!cluster_.started()) return kShortestSilenceLimitUs;
  return std::max(kShortestSilenceLimitUs, 3 * cluster_.election_timeout_us());
}

void SilenceWatch::heard(NodeId node) {
  Contact& contact = contacts_[node];
  contact.silent_since_us = clock_.patience_us();
  contact.redialled = false;
}

void SilenceWatch::link_ready(NodeId node) {
  Contact& contact = contacts_[node];
  contact.linked_us = clock_.patience_us();
  contact.redial_requested = false;
  // The peer could not be asked while the link was down, so that time is no silence. The time
  // before it still is: a leader keeps closing the connection of a follower that it does not hear.
  const int64_t down_us = contact.linked_us - contact.checked_us;
  contact.silent_since_us = std::min(contact.silent_since_us + down_us, contact.linked_us);
  contact.checked_us = contact.linked_us;
}

void SilenceWatch::receive(NodeId from, const peer::Request& request) {
  if (request.words.size() != 1 || request.words[0] != kRedialRequest) return;
  Contact& contact = contacts_[from];
  // If our link is new, the peer means the one before it.
  contact.redial_requested = clock_.patience_us() - contact.linked_us >= limit_us() / 2;
}

void SilenceWatch::tick() {
  for (auto& [node, contact] : contacts_) {
    if (PeerLink* link = cluster_.ready_link(node)) check(node, contact, *link);
  }
}

void SilenceWatch::check(NodeId node, Contact& contact, PeerLink& link) {
  const int64_t now_us = contact.checked_us = clock_.patience_us();
  if (contact.redial_requested)
    return link.reconnect(
        "it reports that this node's messages do not reach it; reconnecting. Check firewalls and "
        "proxies");
  if (now_us - std::max(contact.silent_since_us, contact.asked_us) < limit_us() / 2) return;
  const bool overdue = now_us - contact.silent_since_us >= limit_us();
  // Our own connection may deliver nothing either. But a leader keeps it: a paused follower still
  // gets the published messages that wait there, and one that runs sends REDIAL.
  if (overdue && !cluster_.leads() && !std::exchange(contact.redialled, true)) {
    return link.reconnect(
        "it has stopped answering; reconnecting. Check that node and the network");
  }
  contact.asked_us = now_us;
  const std::string_view words[] = {overdue ? kRedialRequest : kPingRequest};
  std::ignore = requests_.ask(node, words, resp::Protocol::kResp2);
}

}  // namespace kvorum::server
