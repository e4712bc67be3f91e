#include "server/cluster/forwarding/remote_sessions.h"

#include <algorithm>
#include <utility>

#include "server/engine/node.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

using storage::NodeId;

void RemoteSessions::receive(const CommandOrigin& origin, peer::Commands commands) {
  const Key key(origin.follower, commands.stream);
  auto row = clients_.find(key);
  if (row == clients_.end()) {
    if (commands.sequence != 1 ||
        !RemoteClient::may_execute(cluster_, origin.follower, commands.term)) {
      return links_.send_to_follower(origin.follower,
                                     peer::Relay{commands.stream, commands.sequence});
    }
    auto client = std::make_unique<RemoteClient>(node_, cluster_, links_, *this, origin,
                                                 commands.stream, commands.term);
    row = clients_.emplace(key, std::move(client)).first;
  }
  row->second->receive(origin, std::move(commands));
  schedule(*row->second);
}

void RemoteSessions::receive(NodeId from, const peer::Gone& gone) {
  const auto row = clients_.find({from, gone.client});
  if (row != clients_.end()) end(row);
}

void RemoteSessions::receive(NodeId from, const peer::Recall& recall) {
  const auto row = clients_.find({from, recall.client});
  if (row != clients_.end()) {
    row->second->recall(recall.sequence);
    return schedule(*row->second);
  }
  // The stream cannot begin later either: its first command was sent before this message, or on a
  // connection that this one has replaced.
  if (!cluster_.leads()) return;
  links_.send_to_follower(from,
                          peer::Relay{recall.client, peer::Relay::kEnded, node_.log().last()});
}

void RemoteSessions::receive(NodeId from, const peer::Received& received) {
  const auto row = clients_.find({from, received.stream});
  if (row == clients_.end()) return;
  row->second->session.proxy.receipts.received_through(received.sequence);
  node_.waits().wake_all();  // the cursor's next reader may wait for this
}

RemoteSessions::Clients::iterator RemoteSessions::end(Clients::iterator row) {
  row->second->session.proxy.receipts.stream_ended();
  node_.disconnect(row->second->session);
  return clients_.erase(row);
}

template <class Predicate>
void RemoteSessions::end_where(const Predicate& over) {
  for (auto row = clients_.begin(); row != clients_.end();) {
    row = over(*row->second) ? end(row) : std::next(row);
  }
}

void RemoteSessions::link_ready(NodeId follower) {
  for (const auto& [key, client] : clients_) {
    if (key.first != follower) continue;
    client->repeat_refusal();
    schedule(*client);
  }
}

void RemoteSessions::link_lost(NodeId follower) {
  // The follower may have noticed the loss first, and begun streams since. It learns that those
  // end, too, from the end of its own connection.
  for (const auto& [key, client] : clients_) {
    if (key.first != follower) continue;
    const auto inbound = node_.sessions().find(client->link);
    if (inbound != node_.sessions().end()) inbound->second->close_now();
  }
  end_where([&](const RemoteClient& client) { return client.follower == follower; });
}

void RemoteSessions::peer_session_closed(const Session& closed) {
  end_where([&](const RemoteClient& client) { return client.link == closed.id; });
}

void RemoteSessions::leader_changed() {
  for (const auto& [key, client] : clients_) schedule(*client);
}

// The clients of a removed node get their commands back while its link is still there.
void RemoteSessions::tick() {
  if (clients_.empty()) return;
  const storage::Lsn lsn = cluster_.replica().membership_lsn();
  if (std::exchange(membership_lsn_, lsn) != lsn) leader_changed();
}

void RemoteSessions::schedule(RemoteClient& client) {
  if (std::exchange(client.scheduled, true)) return;
  scheduled_.emplace_back(client.follower, client.stream);
}

// Clients without a pipeline come with one command each, so their keys are prefetched together.
// Returns the index in scheduled_ after those that it has looked at.
size_t RemoteSessions::prefetch_keys(size_t next) {
  KeyBatch batch;
  for (; next < scheduled_.size() && !batch.room().empty(); ++next) {
    const auto row = clients_.find(scheduled_[next]);
    if (row != clients_.end() && row->second->has_lone_command()) row->second->gather_keys(batch);
  }
  if (batch.keys().size() > 1) batch.prefetch(node_.keyspace());
  return next;
}

// A follower keeps the pieces of a reply until it has all. So only a few long replies take turns
// with the other clients, and any further one is relayed to its end.
bool RemoteSessions::may_pause_reply(const Key& key) {
  constexpr size_t kMostPausedReplies = 4;
  if (std::ranges::contains(paused_, key)) return true;
  std::erase_if(paused_, [this](const Key& each) {
    const auto row = clients_.find(each);
    return row == clients_.end() || !row->second->relays_long_reply();
  });
  if (paused_.size() == kMostPausedReplies) return false;
  paused_.push_back(key);
  return true;
}

void RemoteSessions::end_turn() {
  // As for this node's own clients: heartbeats and the log do not wait for everybody's pipeline.
  constexpr int64_t kLongTurnUs = 10'000;
  if (scheduled_.empty()) return;
  node_.refresh_clock();
  const int64_t end_us = node_.clock().monotonic_us() + kLongTurnUs;
  std::vector<Key> next_turn;
  for (size_t i = 0, prefetched_end = 0; i < scheduled_.size(); ++i) {
    const Key key = scheduled_[i];
    const auto row = clients_.find(key);
    if (row == clients_.end()) continue;
    RemoteClient& client = *row->second;
    if (node_.clock().monotonic_us() >= end_us) {
      next_turn.push_back(key);
      continue;
    }
    if (i >= prefetched_end && client.has_lone_command()) prefetched_end = prefetch_keys(i);
    RemoteClient::Next next = client.serve();
    while (next == RemoteClient::Next::kMore && client.relays_long_reply() && !may_pause_reply(key))
      next = client.serve();
    client.session.looked_at();  // serve() has dealt with what its own commands have caused
    client.scheduled = next != RemoteClient::Next::kNothing;
    if (next == RemoteClient::Next::kMore) scheduled_.push_back(key);
    if (next == RemoteClient::Next::kNeedsRoom) next_turn.push_back(key);
    if (next == RemoteClient::Next::kCutOff) end(clients_.find(key));
  }
  scheduled_ = std::move(next_turn);
}

void RemoteSessions::for_each(absl::FunctionRef<void(Session&)> visit) {
  for (const auto& [key, client] : clients_) visit(client->session);
}

bool RemoteSessions::owes_replies(NodeId follower) const {
  const PeerLink* link = cluster_.ready_link(follower);
  if (link == nullptr) return false;
  return link->has_replies() || std::any_of(clients_.begin(), clients_.end(), [&](const auto& row) {
           return row.first.first == follower && row.second->session.output.size() > 0;
         });
}

}  // namespace kvorum::server
