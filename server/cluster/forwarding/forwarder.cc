#include "server/cluster/forwarding/forwarder.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "server/engine/node.h"
#include "server/engine/persistence/shut_down.h"
#include "server/engine/replies/waiting_sessions.h"

namespace kvorum::server {

using storage::NodeId;

// Messages of an earlier run of this node may still be on their way, so ids begin at a random
// number.
Forwarder::Forwarder(Node& node, const ClusterView& cluster, ReadIndex& read_index,
                     ForwardingLinks& links)
    : node_(node),
      shared_{.cluster = cluster,
              .read_index = read_index,
              .links = links,
              .newest_id = node.host().random() >> 1},
      fences_(cluster, links, node.clock(), node.log()) {}

// REQUIRES: the session has forwarded something.
ForwardedClient& Forwarder::client_of(const Session& session) {
  if (last_used_ == nullptr || &last_used_->session != &session) {
    last_used_ = clients_.at(session.id).get();
  }
  return *last_used_;
}

ForwardedClient* Forwarder::client_of_stream(uint64_t stream) const {
  const auto row = shared_.streams.find(stream);
  return row == shared_.streams.end() ? nullptr : row->second;
}

// --- For dispatch.

bool Forwarder::has_room(const Session& session) {
  return session.forwarding.commands == 0 || client_of(session).queue.has_room();
}

void Forwarder::take(Session& session, const Command& command, resp::Arguments arguments,
                     bool again) {
  std::unique_ptr<ForwardedCommand> forwarded = shared_.pool.take();
  fill_from_command(*forwarded, node_, session, command, arguments, again);
  add(session, std::move(forwarded));
}

void Forwarder::take_wait(Session& session, Blocked wait, bool silent) {
  std::unique_ptr<ForwardedCommand> forwarded = shared_.pool.take();
  fill_from_wait(*forwarded, node_, session, std::move(wait), silent);
  add(session, std::move(forwarded));
}

void Forwarder::add(Session& session, std::unique_ptr<ForwardedCommand> command) {
  if (session.forwarding.commands == 0) {
    std::unique_ptr<ForwardedClient>& client = clients_[session.id];
    if (client == nullptr) client = std::make_unique<ForwardedClient>(node_, shared_, session);
    last_used_ = client.get();
  }
  ForwardedClient& client = client_of(session);
  client.take(std::move(command));
  schedule(client);
}

void Forwarder::unwatch(Session& session) {
  if (!std::exchange(session.forwarding.watches, false)) return;
  ForwardedClient& client = client_of(session);
  client.unwatch();
  schedule(client);
}

void Forwarder::unblock(Session& session, bool with_error) {
  ForwardedClient& client = client_of(session);
  client.unblock(with_error);
  schedule(client);
}

void Forwarder::input_ended(Session& session) {
  ForwardedClient& client = client_of(session);
  client.input_ended();
  schedule(client);
}

void Forwarder::session_closed(Session& session) {
  const auto row = clients_.find(session.id);
  if (row == clients_.end()) return;
  row->second->close_stream();
  row->second->queue.clear();
  last_used_ = nullptr;
  clients_.erase(row);
}

std::shared_ptr<CommitFences::Fence> Forwarder::begin_fence() {
  for (const auto& [id, client] : clients_) {
    if (client->session.state() == SessionState::kClosed) client->close_stream();
  }
  return fences_.begin(++shared_.newest_id);
}

// --- What happens.

void Forwarder::receive(NodeId from, const peer::Relay& relay) {
  if (fences_.receive(relay)) return node_.waits().check();
  ForwardedClient* client = client_of_stream(relay.client);
  if (client == nullptr || client->leader() != from) return;  // given up long ago
  client->receive(relay);
  schedule(*client);
}

void Forwarder::receive(NodeId from, peer::Replies replies) {
  ForwardedClient* client = client_of_stream(replies.stream);
  if (client == nullptr || client->leader() != from) return;
  if (replies.cut_off) {
    node_.host().log(
        LogLevel::kWarning,
        base::concat("client id=", client->session.id, " addr=", client->session.connection.address,
                     " closed: it has passed a limit of client buffers at node ", from.value(),
                     ", or that node does not know the outcome of its blocking pop"));
  }
  client->receive(std::move(replies));
  schedule(*client);
}

void Forwarder::connection_lost(NodeId peer) {
  for (const auto& [id, client] : clients_) {
    client->connection_lost(peer);
    if (!client->queue.empty()) schedule(*client);
  }
}

void Forwarder::leader_changed() {
  std::vector<ForwardedClient*> all;
  for (const auto& [id, client] : clients_) {
    client->leader_changed();
    all.push_back(client.get());
  }
  // Those that wait for a key keep their order.
  const auto since_us = [](ForwardedClient* client) {
    return client->queue.empty() ? INT64_MAX : client->queue.front().taken_us;
  };
  std::stable_sort(all.begin(), all.end(), [&](ForwardedClient* a, ForwardedClient* b) {
    return since_us(a) < since_us(b);
  });
  for (ForwardedClient* client : all) schedule(*client);
}

uint64_t Forwarder::applying_command(storage::RecordSource source) {
  ForwardedClient* client = client_of_stream(source.stream);
  if (client == nullptr) return 0;
  client->applying(source.sequence);
  return client->session.id;
}

void Forwarder::command_applied(const storage::RecordView& record) {
  ForwardedClient* client = client_of_stream(record.header.source.stream);
  if (client != nullptr) client->command_applied(record);
}

void Forwarder::records_skipped() {
  for (const auto& [id, client] : clients_) {
    client->records_skipped();
    if (client->queue.empty()) continue;
    client->recall_waiters();
    schedule(*client);
  }
}

void Forwarder::commands_disabled() {
  for (const auto& [id, client] : clients_) {
    if (client->queue.waiting() == 0) continue;
    client->refuse_disabled();
    schedule(*client);
  }
}

// --- Time.

void Forwarder::schedule(ForwardedClient& client) {
  if (!std::exchange(client.scheduled, true)) scheduled_.push_back(client.session.id);
}

void Forwarder::end_turn() {
  using Next = ForwardedClient::Next;
  if (scheduled_.empty()) return;
  std::vector<uint64_t> next_turn;
  for (size_t i = 0; i < scheduled_.size(); ++i) {
    const auto row = clients_.find(scheduled_[i]);
    if (row == clients_.end()) continue;
    ForwardedClient& client = *row->second;
    const Next next = client.pump();
    client.scheduled = next != Next::kNothing;
    if (next == Next::kMore) scheduled_.push_back(client.session.id);
    if (next == Next::kSoon) next_turn.push_back(client.session.id);
  }
  scheduled_.assign(next_turn.begin(), next_turn.end());
}

void Forwarder::tick() {
  own_.tick();
  shared_.hurries &= node_.shut_down().in_progress();  // SHUTDOWN ABORT
  for (const auto& [id, client] : clients_) {
    if (client->tick()) schedule(*client);
  }
}

}  // namespace kvorum::server
